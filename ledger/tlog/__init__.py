"""The transparency log's formats: entries, signed notes, checkpoints, policies and proofs.

Each format has one small module that both reads and writes it. Third-party tools can verify the same files. This
package stores nothing and does not interpret statements.
"""
