"""Sends every sample statement from every kind of sender to trips in every condition, and checks three rules.

1. A stranger changes nothing for anybody.
2. A firm never removes or weakens customs' adverse word.
3. No officer, system or lane removes or weakens the other side's adverse word.

`scenes` has the trips and the senders, `walk` sends the samples and applies the rules, and `exceptions` is the table of
what is intended. `floods` repeats a sample, and `differences` compares the newest contracts with their predecessors.
"""
