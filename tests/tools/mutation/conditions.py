"""Finds the conditions of a source file. A mutant replaces one of them by the constant that removes it."""

import ast
import re
from dataclasses import dataclass

# A flag is constant within a version of a contract. The replay of the older versions checks its other side.
_VERSION_FLAG = re.compile(r"(not )?(\w+\.)?rules\.\w+")


@dataclass(frozen=True, eq=False)
class Mutant:
    name: str  # has no line number, so that it outlives other edits
    path: str
    node: ast.expr
    value: bool


def _terms(test, value):
    """Yield the terms of a condition. An operand is removed by the constant that leaves the decision to the others."""
    if isinstance(test, ast.UnaryOp) and isinstance(test.operand, ast.BoolOp):
        test = test.operand
    if isinstance(test, ast.BoolOp):
        for operand in test.values:
            yield from _terms(operand, isinstance(test.op, ast.And))
    else:
        yield test, value


def _is_logical(node, function):
    """Tell a condition from a default, such as `mass or 0`."""
    if isinstance(node.op, ast.And):
        return True
    if any(isinstance(operand, ast.Compare | ast.UnaryOp | ast.BoolOp) for operand in node.values):
        return True
    returns_bool = function.returns is not None and ast.unparse(function.returns) == "bool"
    return returns_bool and any(isinstance(each, ast.Return) and each.value is node for each in ast.walk(function))


def _conditions(function):
    for node in ast.walk(function):
        if isinstance(node, ast.If):
            yield from _terms(node.test, False)
        elif isinstance(node, ast.match_case) and node.guard is not None:
            yield from _terms(node.guard, True)
        elif isinstance(node, ast.Return) and isinstance(node.value, ast.Compare):
            yield node.value, True
        elif isinstance(node, ast.IfExp):
            # In `None if is_allowed else refusal`, it is the constant True that removes the refusal.
            yield from _terms(node.test, ast.unparse(node.body) == "None")
        elif isinstance(node, ast.comprehension):
            for test in node.ifs:
                yield from _terms(test, True)
        elif isinstance(node, ast.BoolOp) and _is_logical(node, function):
            yield from _terms(node, False)


def _functions(parent):
    for node in ast.iter_child_nodes(parent):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield node
        elif isinstance(node, ast.Lambda):
            yield ast.FunctionDef(name="lambda", args=node.args, body=[node.body], returns=None)
        else:
            yield from _functions(node)


def mutants_of(path, tree):
    mutants = {}
    for function in _functions(tree):
        values = dict(_conditions(function))
        for node in sorted(values, key=lambda node: (node.lineno, node.col_offset)):
            text = ast.unparse(node)
            if path.startswith("contracts/") and _VERSION_FLAG.fullmatch(text):
                continue
            name = f"{path} {function.name}: {text} -> {values[node]}"
            while name in mutants:
                name += " again"
            mutants[name] = Mutant(name, path, node, values[node])
    return list(mutants.values())
