"""Imports source files with a switch on each condition, so that no mutant needs an edit or another import."""

import ast
import builtins
import sys
from importlib.machinery import SourceFileLoader
from pathlib import Path

from tests.tools.mutation.conditions import mutants_of


class _InsertSwitches(ast.NodeTransformer):
    def __init__(self, mutants):
        self.mutants = {mutant.node: mutant for mutant in mutants}

    def visit(self, node):
        self.generic_visit(node)
        if node not in self.mutants:
            return node
        mutant = self.mutants[node]
        arguments = [ast.Constant(mutant.name), ast.Constant(mutant.value), node]
        return ast.copy_location(ast.Call(ast.Name("_mutation_switch", ast.Load()), arguments, []), node)


class Switches:
    def __init__(self, paths):
        self.mutants = []
        self.active = frozenset()  # the names of the mutants that are switched on
        self.reached = set()  # the names of those whose condition has differed from their constant
        self._code = {path.resolve(): self._compile(path) for path in paths}
        self._modules = set()
        self._caches = []

    def _compile(self, path):
        tree = ast.parse(path.read_bytes())
        mutants = mutants_of(path.as_posix(), tree)
        self.mutants += mutants
        tree = ast.fix_missing_locations(_InsertSwitches(mutants).visit(tree))
        return compile(tree, str(path.resolve()), "exec", dont_inherit=True)

    def _switch(self, name, constant, value):
        if bool(value) is constant:
            return value
        self.reached.add(name)
        return constant if name in self.active else value

    def install(self):
        original = SourceFileLoader.get_code

        def get_code(loader, name):
            code = self._code.get(Path(loader.path).resolve())
            if code is None:
                return original(loader, name)
            self._modules.add(name)
            return code

        builtins._mutation_switch = self._switch
        SourceFileLoader.get_code = get_code

    def activate(self, names):
        """Switch exactly these mutants on, and forget the cached results that would hide them."""
        while self._modules:
            module = sys.modules[self._modules.pop()]
            cached = (each for each in vars(module).values() if hasattr(type(each), "cache_clear"))
            self._caches += [each for each in cached if each.__module__ == module.__name__]
        for cache in self._caches:
            cache.cache_clear()
        self.active = frozenset(names)
        self.reached = set()
