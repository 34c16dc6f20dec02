#include "slurm/display/format.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace xce::slurm {
namespace {

struct Pet {
  std::string name, kind;
  int age;
};

constexpr Field<Pet> kPetFields[] = {
    {"PetName", 'n', "NAME", -6, [](const Pet& pet) { return pet.name; }},
    {"Kind", 'k', "KIND", 4, [](const Pet& pet) { return pet.kind; }},
    {"Age", 'a', "AGE", 3, [](const Pet& pet) { return std::to_string(pet.age); }},
};
const std::vector<Pet> kPets = {{"rex", "dog", 9}, {"pussycat", "cat", 10}};

std::string text(Spelling spelling, const std::string& format, Look look = {},
                 std::vector<std::string>* unknown = nullptr) {
  std::vector<std::string> ignored;
  const auto columns =
      columns_of(Fields<Pet>(kPetFields), spelling, format, unknown ? unknown : &ignored);
  return render(columns, kPets, look);
}

TEST(Format, LettersHaveSizesAndTextBetween) {
  EXPECT_EQ(text(Spelling::kLetters, "%n|%k"), "NAME|KIND\nrex|dog\npussycat|cat\n");
  EXPECT_EQ(text(Spelling::kLetters, "<%.5n> %4k;"),
            "< NAME> KIND;\n<  rex> dog ;\n<pussy> cat ;\n");
  EXPECT_EQ(text(Spelling::kLetters, "%%n %%k", {false}), "rex dog\npussycat cat\n");
}

TEST(Format, AWidthSignMakesAColumnAsWideAsItsWidestText) {
  EXPECT_EQ(text(Spelling::kLetters, "%#n %.3a"), "NAME     AGE\nrex        9\npussycat  10\n");
  EXPECT_EQ(text(Spelling::kLetters, "%#2n|%.#5k", {false}), "rex     |  dog\npussycat|  cat\n");
}

TEST(Format, LettersThatNobodyKnowsStayAsTheyAre) {
  std::vector<std::string> unknown;
  EXPECT_EQ(text(Spelling::kLetters, "%n %x!", {false}, &unknown), "rex %x!\npussycat %x!\n");
  EXPECT_EQ(unknown, std::vector<std::string>{"x"});
}

TEST(Format, AllLettersAreDividedByBars) {
  EXPECT_EQ(text(Spelling::kLetters, "%all", {false}), "9|dog|rex\n10|cat|pussycat\n");
}

TEST(Format, NamesTakeTwentyColumnsOrWhatIsAskedFor) {
  EXPECT_EQ(text(Spelling::kNames, "petname,age:.4", {false}),
            "rex                    9\npussycat              10\n");
  EXPECT_EQ(text(Spelling::kNames, "PetName:\x1f,kind:\x1f"),
            "NAME\x1fKIND\x1f\nrex\x1f"
            "dog\x1f\npussycat\x1f"
            "cat\x1f\n");
}

TEST(Format, AllThatFollowsTheSizeOfANameIsItsSuffix) {
  EXPECT_EQ(text(Spelling::kNames, "petname:##t##,age:.3#%n", {false}),
            "rex##t##  9#%n\npussycat##t## 10#%n\n");
}

TEST(Format, BeginningsOfNamesWillDoAndCutsAreMarked) {
  const Look look{true, true, true};
  EXPECT_EQ(text(Spelling::kBeginnings, "pet,ki%-5", look),
            "NAME   KIND  \n------ ----- \nrex    dog   \npussy+ cat   \n");
  EXPECT_EQ(text(Spelling::kBeginnings, "petname%3", look), "NAM \n--- \nrex \npu+ \n");
}

TEST(Format, TextsOfManyBytesAreCutBetweenCharacters) {
  EXPECT_EQ(lay_out({{"", 3, false}}, {{"Jürgen"}}, {false}), "Jür\n");
}

TEST(Format, ANameCannotPassForARow) {
  EXPECT_EQ(lay_out({{"", 0, false}}, {{"a\n17 COMPLETED"}}, {false}), "a?17 COMPLETED\n");
}

TEST(Format, RowsAreSortedByOneFieldAfterTheOther) {
  std::vector<Pet> pets = {{"b", "dog", 9}, {"a", "dog", 10}, {"c", "cat", 9}};
  char unknown = 0;
  ASSERT_TRUE(sort_rows(Fields<Pet>(kPetFields), "-a,n", &pets, &unknown));
  EXPECT_EQ(pets[0].name + pets[1].name + pets[2].name, "abc");
  EXPECT_FALSE(sort_rows(Fields<Pet>(kPetFields), "x", &pets, &unknown));
  EXPECT_EQ(unknown, 'x');
}

TEST(Format, NumbersWithinTextsCountAsNumbers) {
  EXPECT_TRUE(is_before("17_9", "17_10"));
  EXPECT_TRUE(is_before("n9", "n10"));
  EXPECT_TRUE(is_before("n1", "n1a"));
  EXPECT_FALSE(is_before("17", "17"));
}

TEST(Format, ATemplateLeavesOutEmptyLinesThatAskForIt) {
  const auto value = [](std::string_view name) {
    return name == "id" ? std::string("17") : std::string();
  };
  const char* const lines = "JobId={id}\n?   Comment={comment}\n   Name={name}";
  EXPECT_EQ(fill(lines, value, false), "JobId=17\n   Name=\n");
  EXPECT_EQ(fill(lines, value, true), "JobId=17 Name=\n");
}

TEST(Format, AColumnOfJobIdsGrowsOnlyForIdsThatSlurmCannotHave) {
  const Field<std::string> id{"JobID", 'i', "JobID", -12, [](const std::string& row) { return row; }};
  std::vector<std::string> unknown;
  const auto columns = columns_of<std::string>({&id, 1}, Spelling::kBeginnings, "jobid", &unknown);
  const Look look{false, false, true};
  EXPECT_EQ(render<std::string>(columns, {"12345678.batch"}, look), "12345678.ba+ \n");
  EXPECT_EQ(render<std::string>(columns, {"7", "9007199254740991_17"}, look),
            "7                   \n9007199254740991_17 \n");
}

}  // namespace
}  // namespace xce::slurm
