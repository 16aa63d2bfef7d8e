"""Evidence of misbehaviour: files that prove that somebody signed two conflicting histories or an invalid entry.

A bundle contains everything needed to verify it, except the policy. It never accuses anybody of something that an
honest signer could have done.
"""
