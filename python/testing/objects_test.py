#!/usr/bin/env -S python3 -B
"""Exceptions, enumerations and annotations arrive as they were."""

import sys
import unittest

from fixture import ClusterTest
from tiers import nightly_case

# Compares what `describe` says of each of `values` here, in a job, and after the way back.
COMPARE = """
            with xce.Executor() as executor:
                there = executor.submit(lambda: [describe(value) for value in values])
                back = executor.submit(lambda: values)
            for value, text, returned in zip(values, there.result(), back.result()):
                assert describe(value) == text == describe(returned), (describe(value), text)
                assert type(returned) is type(value), value
"""


class ObjectsTest(ClusterTest):
    def test_exceptions_keep_their_class_message_and_attributes(self):
        self.script(
            """
            import dataclasses, json, re, subprocess, sys, urllib.error, xce
            class Refused(Exception):
                def __init__(self, message, *, status):
                    super().__init__(message)
                    self.status = status
            class Bad(Refused):
                def __init__(self, name): super().__init__(f"bad {name}", status=None)
            class Missing(FileNotFoundError):
                def __init__(self, path): super().__init__(2, "no sample", path)
            class Full(OSError):
                def __init__(self): super().__init__(28, "full")
            class Slotted(ValueError, IndexError):
                __slots__ = ("status",)
                def __init__(self, *, status): self.status = status
            @dataclasses.dataclass
            class Data(Exception):
                status: int
            values = [
                Refused("no", status=429), Bad("liver"), Missing("a.fq"), Full(),
                Slotted(status=None), Data(status=3), KeyError(Bad("nested")),
                subprocess.CalledProcessError(returncode=1, cmd="ls"),
                urllib.error.ContentTooShortError("short", b"x"), json.JSONDecodeError("x", "{", 1),
            ]
            if sys.version_info >= (3, 11):
                class Errors(ExceptionGroup):
                    def __new__(cls, errors): return super().__new__(cls, "some", errors)
                values.append(Errors([Bad("brain")]))
            def describe(error):
                names = "args status errno filename returncode content pos exceptions".split()
                text = re.sub(rf"^in job \\d+: {type(error).__name__}: ", "", str(error))
                return repr([type(error), text, *(getattr(error, n, "-") for n in names)])
            def fail(error): raise error
            with xce.Executor() as executor:
                raised = executor.map(fail, values, chunksize=100, return_exceptions=True)
                dependent = executor.submit(id, executor.submit(fail, values[0]))
                for error, value in zip(raised, values):
                    assert describe(error) == describe(value), (describe(error), describe(value))
                assert describe(dependent.exception()) == describe(values[0])
            """
            + COMPARE
        )

    def test_exception_keeps_its_class_although_its_constructor_takes_other_arguments(self):
        self.script(
            """
            import xce
            class Refused(Exception):
                def __init__(self, message, *, status):
                    super().__init__(message)
                    self.status = status
            class Bad(Exception):
                def __init__(self, name): super().__init__(f"bad {name}")
            def fail(error): raise error
            with xce.Executor() as executor:
                job = executor.submit(fail, Refused("no", status=429))
                refused, plain = job.exception(), executor.submit(fail, Bad("liver")).exception()
                again = executor.submit(lambda error: (error.status, str(error)), refused)
            assert (type(refused), str(refused), refused.status) == (Refused, "no", 429), refused
            assert again.result() == (429, "no")
            assert (type(plain), str(plain)) == (Bad, "bad liver"), plain
            """
        )

    def test_members_of_enumerations_keep_their_attributes_and_data(self):
        self.script(
            """
            import dataclasses, datetime, enum, sys, xce
            class Model(enum.Enum):
                SMALL = 12, 768
                LARGE = 24, 1024
                DEFAULT = 12, 768
                def __init__(self, layers, width): self.layers, self.width = layers, width
            Model.SMALL.next = Model.LARGE
            class Labelled(enum.Enum):
                def __new__(cls, value, label):
                    member = object.__new__(cls)
                    member._value_, member.label = value, label
                    return member
            class Tissue(Labelled):
                LIVER = 1, "liver"
            class Axis(bytes, enum.Enum):
                X = 2, "x"
                def __new__(cls, value, label):
                    member = bytes.__new__(cls, [value])
                    member._value_, member.label = value, label
                    return member
            @dataclasses.dataclass(frozen=True)
            class Size:
                layers: int
                width: int
            class Net(Size, enum.Enum):
                TINY = 1, 2
            class Mode(enum.IntFlag):
                NONE, READ, WRITE, BOTH = 0, 1, 2, 3
            class Name(str, enum.Enum):
                A = "a"
            class Day(datetime.date, enum.Enum):
                FIRST = 2020, 1, 2
            class Preset(dict, enum.Enum):
                FAST = {"steps": 1}
            class Slots:
                __slots__ = ("label",)
                def __init__(self, label): self.label = label
                def __repr__(self): return "slots"
            class Slotted(Slots, enum.Enum):
                ONE = "one"
            values = [Model.DEFAULT, Tissue.LIVER, Axis.X, Net.TINY, Mode.BOTH, Name.A, Day.FIRST]
            if sys.version_info >= (3, 11):  # earlier ones refuse to pickle these
                values += [Preset.FAST, Slotted.ONE]
            def describe(member):
                cls, names = type(member), "name value layers width next label real year".split()
                read = {Axis: bytes, Mode: lambda m: ~m, Preset: dict, Name: str.upper}
                data = read[cls](member) if cls in read else None
                facts = [len(cls), list(cls.__members__), cls(member.value) is member, data]
                return repr([*facts, *(getattr(member, name, "-") for name in names)])
            """
            + COMPARE
        )

    @nightly_case(selected=sys.version_info >= (3, 12))  # the type statement is new in Python 3.12
    def test_type_aliases_and_parameters(self):
        source = """
            import dataclasses, sys, typing, xce
            type Vector = list[float]
            type Tree = list[Tree] | Leaf
            type Pair[T, *Ts, **P] = tuple[T, *Ts, typing.Callable[P, T]]
            type Unknown = only_for_type_checkers
            @dataclasses.dataclass
            class Leaf:
                type Inner = int
                parent: Tree
            def total[T, **P](v: Vector, t: Tree, p: Pair, u: Unknown, f: typing.Callable[P, T]):
                print(Leaf.Inner.__value__, Tree.__value__)
                recursive = Tree.__value__.__args__[0].__args__[0] is Tree
                bound = Pair.__value__.__args__[0] is Pair.__type_params__[0]
                return sum(v), Vector.__value__, recursive, bound, Vector
            with xce.Executor(key=sys.argv[1] or None) as executor:
                *facts, alias = executor.submit(total, [1, 2], 0, 0, 0, 0).result()
            print(*facts, alias is Vector)
        """
        for key in ("", "k"):
            self.assertEqual(self.script(source, key), "3 list[float] True True True\n")
        self.assertIn("list[int]", self.script(source.replace("[float]", "[int]"), "k"))

    @nightly_case(selected=sys.version_info >= (3, 14))  # annotations are lazy from Python 3.14
    def test_annotations_may_name_what_only_a_type_checker_imports(self):
        said = self.script("""
            import dataclasses, typing, xce
            if typing.TYPE_CHECKING:
                from torch import Tensor
            class Plain:
                size: int
            @dataclasses.dataclass
            class Batch:
                data: Tensor
            def work(batch: Batch, *, scale: Tensor = 2) -> Tensor:
                return batch.data * scale, Plain.__annotations__, Batch(1)
            with xce.Executor(key="k") as executor:
                print(*executor.submit(work, Batch(3)).result())
        """)
        self.assertEqual(said, "6 {'size': <class 'int'>} Batch(data=1)\n")


if __name__ == "__main__":
    unittest.main()
