"""What a validator derives from the ledger to answer questions: lists, totals, look-ups and dwell times.

Nothing here is hashed or signed, and execution knows it only as `nodes.validator.execution.executor.BlockIndexes`. An
error in this code costs one record (`set_aside`), and never a block.
"""
