#!/usr/bin/env -S python3 -B
"""What the generator of the C++ model makes of a schema, as capnp itself prints it."""

import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, "model/types")
import generate_model as generator

HEAD = """@0xd3a1f0c27b5e4917;
annotation model (struct, enum) :Void;
annotation outOfLine (struct) :Void;
annotation hasEmpty (struct) :Void;
annotation cxxName (struct, field, enumerant) :Text;
annotation cxxType (field) :Text;
annotation cxxDefault (field) :Text;
annotation rare (field) :Void;
annotation memberOf (field) :Text;
annotation ownCodec (field) :Void;
annotation noMember (field) :Void;
annotation description (field) :Text;
annotation json (field) :Text;
annotation jsonMax (field) :UInt64;
struct Code { name @0 :Text; }
enum Why $model { none @0; hostLost @1; other @2 $cxxName("k2"); }
"""


def generate(text):
    with tempfile.NamedTemporaryFile("w", suffix=".capnp") as file:
        file.write(HEAD + text)
        file.flush()
        printed = subprocess.check_output(["capnp", "compile", "-ocapnp", file.name], text=True)
    files = generator.files(generator.parse(printed))
    return {path.rpartition("/")[2]: content for path, content in files.items()}


def lines_of(files, macro):
    text = files["members.h"].partition(f"#define {macro} \\\n")[2].partition("\n\n")[0]
    return [line.strip(" \\") for line in text.splitlines()]


class GenerateModelTest(unittest.TestCase):
    def test_members_follow_the_written_order_and_not_the_numbers(self):
        files = generate("""struct A $model $cxxName("JobThing") {
          timeLimitS @1 :UInt32 $cxxDefault("1"); names @0 :List(Text) $rare;
          node @2 :Int32 = -1; why @3 :Why $cxxDefault("hostLost");
          jobId @4 :UInt64 $cxxName("job");
        }""")
        self.assertEqual(
            lines_of(files, "XCE_MEMBERS_OF_JobThing"),
            [
                "uint32_t time_limit_s = 1;",
                "Rare<std::vector<std::string>> names = {};",
                "int32_t node = -1;",
                "Why why = Why::kHostLost;",
                "uint64_t job = {};",
            ],
        )
        listed = lines_of(files, "XCE_JOB_THING_FIELDS(F)")
        self.assertEqual([listed[0], listed[-1]], ["F(time_limit_s, TimeLimitS)", "F(job, JobId)"])

    def test_some_fields_are_no_listed_members(self):
        files = generate("""struct A $model {
          reason @0 :Text; reasonCode @1 :Code; gone @2 :Bool $noMember;
          own @3 :Bool $ownCodec; script @4 :Data $memberOf("Body");
        }""")
        members = ["CodedText reason = {};", "bool own = {};"]
        self.assertEqual(lines_of(files, "XCE_MEMBERS_OF_A"), members)
        self.assertEqual(lines_of(files, "XCE_A_FIELDS(F)"), ["F(reason, Reason)"])
        self.assertEqual(lines_of(files, "XCE_BODY_FIELDS(F)"), ["F(script, Script)"])

    def test_a_large_struct_is_packed_but_its_list_keeps_its_order(self):
        files = generate("""struct A $model $outOfLine $hasEmpty {
          a @0 :Bool; b @1 :UInt32 $cxxType("uint16_t") $cxxDefault("7"); c @2 :Text;
        }""")
        self.assertEqual(
            lines_of(files, "XCE_MEMBERS_OF_A")[:3],
            ["std::string c = {};", "uint16_t b = 7;", "bool a = {};"],
        )
        self.assertEqual(lines_of(files, "XCE_A_FIELDS(F)"), ["F(a, A)", "F(b, B)", "F(c, C)"])
        self.assertIn("return a == bool{} && b == uint16_t(7) && c.empty();", files["members.cc"])
        self.assertIn("XCE_DEFINE_OUT_OF_LINE(A);", files["members.cc"])

    def test_a_description_stays_text(self):
        files = generate(r"""struct A $model {
          plain @0 :Text;
          a @1 :Text $description("as in {\"a\": 1}; or $rare(void) " "# x") $json("pairs object")
              $jsonMax(9);
        }""")
        row = r'{"A.a", "as in {\"a\": 1}; or $rare(void) # x", kPairs | kObject, "", 9},'
        self.assertEqual(files["json_rules.inc"].splitlines()[1:], [row])
        self.assertNotIn("Rare<", files["members.h"])

    def test_enums_have_their_values_and_names(self):
        header = generate("")["enums.h"]
        self.assertIn("enum class Why : uint8_t { kNone, kHostLost, k2 };", header)
        self.assertIn('kEnumNames<Why> = {"none", "host_lost", "other"};', header)

    def test_a_type_outside_the_model_is_named(self):
        with self.assertRaisesRegex(generator.SchemaError, r"A\.b: the type B lacks \$model"):
            generate("struct B {}\nstruct A $model { b @0 :B; }")


if __name__ == "__main__":
    unittest.main()
