#include "submission/native/sample_sheet.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "submission/native/array_output.h"

namespace xce::cli {
namespace {

// "A,B/1|2/3|4", or the error.
std::string sheet_text(const std::string& bytes, bool rows_are_chosen = false) {
  const auto sheet = read_sample_sheet("s.csv", bytes, rows_are_chosen);
  if (!sheet.ok()) return std::string(sheet.status().message());
  std::string text = absl::StrJoin(sheet->columns, ",");
  for (const auto& row : sheet->rows) absl::StrAppend(&text, "/", absl::StrJoin(row, "|"));
  return text;
}

void expect_refusals(const std::vector<std::pair<std::string, std::string>>& sheets_and_errors) {
  for (const auto& [bytes, error] : sheets_and_errors)
    EXPECT_TRUE(absl::StartsWith(sheet_text(bytes), error))
        << bytes.substr(0, 100) << sheet_text(bytes).substr(0, 200);
}

TEST(SampleSheet, IsTheSameHoweverItWasSaved) {
  for (const std::string& bytes : std::vector<std::string>{
           "Sample ID,dose\na,007\nb,2\n", "\ufeffSample ID,dose\r\na,007\r\nb,2",
           "Sample ID,dose\ra,007\rb,2\r", "Sample ID;dose\na;007\nb;2\n",
           "Sample ID\tdose\na\t007\nb\t2\n", "Sample ID,dose\n\na,007\nb,2\n",
           "Run 7,\n,\nSample ID,dose\na,007\nb,2\n", "Run 7\n\nSample ID;dose\na;007\nb;2\n",
           "# by Ann, 2026\nSample ID,dose\na,007\n# c,3\nb,2\n",
           "Sample ID\tdose\n#q2:types\tnumeric\na\t007\nb\t2\n",
           "#Sample ID\tdose\na\t007\t\nb\t2\t\n", "Sample ID,dose\na,007\nb,2\n\" \",\u00a0\n \n",
           "sep=;\nSample ID;dose\na;007\nb;2\n", "\"Sample ID\",\"dose\"\n\"a\",\"007\"\nb,2\n",
           "\nSample ID,dose,,\na,007,,\n,,,\nb,2,,\n\n",
           " sample_id , DOSE\na, 007\u00a0\nb, \"2\"\n", "#Sample ID\tdose\na\t007\nb\t2\n\x1a"}) {
    EXPECT_EQ(sheet_text(bytes), "SAMPLE_ID,DOSE/a|007/b|2") << bytes;
  }
}

TEST(SampleSheet, CellsKeepTheirText) {
  EXPECT_EQ(sheet_text("a,b\n\" x,\"\"y\"\"\r\nz\",$(true) 5\" `x`\n"),
            "A,B/ x,\"y\"\nz|$(true) 5\" `x`");
  EXPECT_EQ(sheet_text("name;weight, kg;n\na;1,5;2\n"), "NAME,WEIGHT_KG,N/a|1,5|2");
  EXPECT_EQ(sheet_text("file\na b\nd;e\nf\n"), "FILE/a b/d;e/f");
  EXPECT_EQ(sheet_text("a,,b\nx,,y\n"), "A,COLUMN_2,B/x||y");
  EXPECT_EQ(sheet_text(",x\n0,a\n"), "COLUMN_1,X/0|a");
}

TEST(SampleSheet, ReadsOnlyTheSamplesOfASequencersSheet) {
  EXPECT_EQ(sheet_text("[Header],,\r\nIEMFileVersion,4,\r\n,,\r\n[Reads],,\r\n151,,\r\n[Data],,\r\n"
                       "Sample_ID,index,\r\nS1,ACGT,\r\nS2,TGCA,\r\n"),
            "SAMPLE_ID,INDEX/S1|ACGT/S2|TGCA");
  EXPECT_EQ(sheet_text("[Header]\nFileFormatVersion,2\n\n[BCLConvert_Data]\nLane,Sample_ID\n1,a\n\n"
                       "[Cloud_Data]\nSample_ID,Project,Kit\na,p,k\n"),
            "LANE,SAMPLE_ID/1|a");
  EXPECT_EQ(sheet_text("[id]\na\nb\n"), "ID/a/b");
  EXPECT_EQ(sheet_text("id\n[a]\n[b]\n"), "ID/[a]/[b]");
  EXPECT_TRUE(absl::EndsWith(sheet_text("[id]\n[a]\n[b]\n"), "/[a]/[b]"));
  EXPECT_TRUE(absl::EndsWith(sheet_text("[id]\n[a]\nb\n"), "/[a]/b"));
}

TEST(SampleSheet, SkipsATitleDirectlyAboveAUsualHeading) {
  for (const std::string clean : {"sample,fq\ns1,s1.fq\ns2,s2.fq\n", "ID\tdose\na\t1\nb\t2\n"})
    EXPECT_EQ(sheet_text("Liver study\n" + clean), sheet_text(clean));
  EXPECT_EQ(sheet_text("role\npatient\ndoctor\nnurse\n"), "ROLE/patient/doctor/nurse");
  expect_refusals({{"Liver study\nsubject\nS01\nS02\n", "s.csv:1: this line could be a title"},
                   {"Liver study\nliver,high\nlung,1\nheart,2\n", "s.csv:2: this row has 2 cells"},
                   {"sample\nA\nC,high\nD,1\nE,2\n", "s.csv:3: this row has 2 cells"},
                   {"sample\ns1,s1.fq\ns2,s2.fq\n", "s.csv:2: this row has 2 cells"}});
}

TEST(SampleSheet, RefusesAHeaderThatMayBeATitleOrARow) {
  constexpr char kTitle[] = "s.csv:1: this line could be a title or the header";
  constexpr char kRow[] = "s.csv:1: the header looks like a row";
  constexpr char kNameless[] = "s.csv:1: the header has no name for column";
  expect_refusals(
      {{"# sample\ncontrol\nS1\nS2\n", kTitle},
       {"March\n\norgan\nliver\nbrain\n", kTitle},
       {"Note: frozen, do not thaw\norgan,side\nx,y\n", kTitle},
       {"Project,Alpha\n\nstrain,medium\nx,agar\n", kTitle},
       {"Project,Liver\n\nSample ID,organ\na,x\n", kTitle},
       {"SRR001\nSRR002\n", kRow},
       {"a.fq\nb.fq\n", kRow},
       {"liver,/x/a\nbrain,/x/b\n", kRow},
       {"Run 5,May,\na,b,c\n", kNameless},
       {"Project:,P1,\nDate:,2026-03-04,\n,,\nsample,reads,dose\na,a.fq,1\n", kNameless},
       {"Details,,Values\nid,reads,dose\na,b,1\n", kNameless},
       {"***\nid\na\n", kNameless}});
  EXPECT_EQ(sheet_text("#SampleID\ncontrol\nS1\nS2\n"), "SAMPLEID/control/S1/S2");
  EXPECT_EQ(sheet_text("sample\nwt\n\nko\nko2\nko3\n"), "SAMPLE/wt/ko/ko2/ko3");
  EXPECT_EQ(sheet_text("sample\n\ncontrol\nS1\nS2\n"), "SAMPLE/control/S1/S2");
  EXPECT_EQ(sheet_text("id\n\ncontrol\n\nS1\n\nS2\n"), "ID/control/S1/S2");
  EXPECT_EQ(sheet_text("fastq_1,R2\na_1.fq,S2\n"), "FASTQ_1,R2/a_1.fq|S2");
}

// The stored name of the output file, or the error.
std::string output_text(const std::string& pattern) {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>();
  spec.stdout_path = pattern;
  const SampleSheet sheet{{"SAMPLE_ID", "ORGAN"}, {{"a", "x/y"}, {"b", "z"}, {"c", "x_y"}}};
  if (const absl::Status status = attach_sheet(sheet, &spec); !status.ok()) {
    return std::string(status.message());
  }
  EXPECT_EQ(spec.options->output_columns, absl::StrContains(pattern, "%{") && pattern != "%{name}");
  const absl::Status checked = check_array_output(spec);
  return checked.ok() ? spec.stdout_path.get() : std::string(checked.message());
}

TEST(SampleSheet, OutputNamesUseColumns) {
  for (const char* pattern : {"%{Sample ID}.out", "%{sample_id}.out", "%{XCE_ROW_SAMPLE_ID}.out"}) {
    EXPECT_EQ(output_text(pattern), "%{SAMPLE_ID}.out");
  }
  EXPECT_EQ(output_text("%{name}"),
            "the sample sheet has no column 'name' for %{name}; it sets XCE_ROW_SAMPLE_ID, "
            "XCE_ROW_ORGAN");
}

TEST(SampleSheet, TasksMayNotShareAnOutputFile) {
  for (const char* pattern : {"", "o-%a", "o-%4j", "/dev/null", "%{ORGAN}%a"}) {
    EXPECT_EQ(output_text(pattern), pattern);
  }
  for (const char* pattern : {"out", "%A.%x", "%%a"}) {
    EXPECT_TRUE(absl::StrContains(output_text(pattern), "all tasks would write to the same file"));
  }
  EXPECT_TRUE(absl::StrContains(output_text("%{organ}"), "tasks 1 and 3 would write"));
  EXPECT_TRUE(absl::StrContains(output_text("$XCE_ROW_ORGAN"),
                                "not expanded there, so add %a for the index or %{SAMPLE_ID}"));
}

TEST(SampleSheet, RefusesEachRowThatIsNoSample) {
  const std::string rows = "id;n;ml\na;1;0,5\nb;2;1,25\n";
  for (const char* total : {"Total;3;1,75\n", "GRAND TOTAL:;;\n;;\n", ";Sum;9\n", ";3;1,75\n",
                            "Total (2 rows);;\n", "Total reads;3;\n", "All;3;\n", "-;3;\n"})
    expect_refusals({{rows + total, "s.csv:4: this row looks like a total"}});
  for (const char* sample : {"Total RNA;4;1\n", "c;3;1,75\n", ";4;1,75\n"})
    EXPECT_TRUE(absl::StartsWith(sheet_text(rows + sample), "ID,N,ML/")) << sample;
  expect_refusals({{"id,file\n-,-\na,a.fq\n", "s.csv:2: this row looks like units"},
                   {"id,n,m\n\u2013,mg,-\na,1,x\n", "s.csv:2: this row looks like units"},
                   {"id,organ\n(text),[text]\na,x\n", "s.csv:2: this row looks like units"},
                   {"id,n\ntext,mg\na,1\nb,2\n", "s.csv:2: this row looks like a header"},
                   {"Project,Liver\nBy,Ann\norgan,reads\nx,x.fq\ny,y.fq\n",
                    "s.csv:3: this row looks like a header"},
                   {"For March\nsample\nwt\nko\n", "s.csv:2: this row looks like a header"},
                   {"id,b,\n#1,x\nc,y\n", "s.csv:2: this row looks like a comment"},
                   {rows + "---;---;\n", "s.csv:4: this row looks like a note"},
                   {rows + "Source: LIMS;;\n", "s.csv:4: this row looks like a note"}});
}

TEST(SampleSheet, RowsThatAreChosenByNumberMayLookOdd) {
  EXPECT_TRUE(absl::EndsWith(sheet_text("id,n\n#1,1\nTotal,2\n"), "say so with --array 1-2"));
  EXPECT_EQ(sheet_text("id,n\n#1,1\nTotal,2\n", /*rows_are_chosen=*/true), "ID,N/#1|1/Total|2");
}

TEST(SampleSheet, OddSamplesAreAccepted) {
  for (const char* bytes :
       {"id,dose\ncontrol,NA\na,1\nb,2\n", "id,dose\nS1,failed\nS2,1\nS3,2\n",
        "id,strand\na,-\nb,+\n", "id,dose,day\ncontrol,vehicle,1\na,1,1\nb,2,2\n",
        "dose\nvehicle\n1\n2\n", "id,note\nliver of mouse 1,\nliver of mouse 2,\n",
        "kind,n\nsample,1\ncontrol,2\n", "id,dose\nctrl,untreated\nS1,10\nS2,20\n",
        "lr,opt\nauto,adam\n0.1,sgd\n0.2,sgd\n", "run,init\nbaseline,scratch\na,a.pt\nb,b.pt\n"}) {
    EXPECT_FALSE(absl::StartsWith(sheet_text(bytes), "s.csv")) << sheet_text(bytes);
  }
}

TEST(SampleSheet, ErrorsNameTheLineAndTheCause) {
  expect_refusals(
      {{"", "s.csv:1: the sheet is empty"},
       {"a,b\r\n1,2\r\nJos\xe9,1\r\n", "s.csv is not valid UTF-8 on line 3; save it as UTF-8"},
       {std::string("\xff\xfe-\0", 4), "s.csv is in UTF-16"},
       {"a,b\n1,2\n3\n", "s.csv:3: this row has 1 cell, but the header on line 1 has 2"},
       {"a,b\n", "s.csv:1: the sheet has a header but no rows"},
       {"a,b\n1,\"x\ny\"\n1,2,3\n", "s.csv:4: this row has 3 cells"},
       {"Title\na;b\n1;2\n", "s.csv:2: this row has 2 cells"},
       {"a,b\n1,\"2\n", "s.csv:2: a quote is not closed"},
       {"a b,A-B\n1,2\n", "s.csv:1: the columns 'a b' and 'A-B' would both set XCE_ROW_A_B"},
       {"1,2\n3,4\n", "s.csv:1: the first row has only numbers"},
       {"a,b\n1,2\na,b\n", "s.csv:3: this row repeats the header"},
       {"a;b,c\n1;2,3\n", "s.csv:1: cannot tell which character"},
       {"a,b\n1,\x1f\n", "s.csv has a control character on line 2"},
       {"\x1f\x8b\x08", "s.csv is compressed; decompress it with gunzip first"},
       {"[a]\nx,1\n[b]\ny,2\n", "s.csv:1: the sheet has sections such as [a], and it is not"},
       {"PK\x03\x04", "s.csv is a workbook"},
       {"a\n" + std::string(kMaxCellBytes + 1, 'x'), "s.csv:2: this row is too large"},
       {std::string(kMaxSheetBytes + 1, 'x'), "s.csv is too large"}});
}

TEST(SampleSheet, ArrayIndicesSelectRows) {
  const SampleSheet sheet{{"PATH"}, {{"a"}, {"b"}, {"c"}}};
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {}, {"PATH=/bin"}});
  JobSpec some = spec;
  ASSERT_TRUE(attach_sheet(sheet, &spec).ok());
  EXPECT_EQ(spec.array.get(), (std::vector<uint32_t>{1, 2, 3}));
  EXPECT_EQ(with_own_row(spec.body->env, 2),
            (std::vector<std::string>{"PATH=/bin", "XCE_ROW_PATH=b"}));
  some.array = std::vector<uint32_t>{0, 1};
  EXPECT_FALSE(attach_sheet(sheet, &some).ok());
}

}  // namespace
}  // namespace xce::cli
