"""Hypothesis strategies for record names and states."""

from hypothesis import strategies as st

names = st.text(alphabet="abcdef", min_size=1, max_size=2)
states = st.dictionaries(names, st.binary(max_size=3), max_size=30)
