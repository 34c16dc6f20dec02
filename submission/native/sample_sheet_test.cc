#include "submission/native/sample_sheet.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "submission/native/array_output.h"

namespace xce::cli {
namespace {

// "A,B/1|2/3|4" with each warning in brackets, or the error.
std::string sheet_text(const std::string& bytes) {
  std::vector<std::string> warnings;
  const auto sheet = read_sample_sheet("s.csv", bytes, &warnings);
  if (!sheet.ok()) return std::string(sheet.status().message());
  std::string text = absl::StrJoin(sheet->columns, ",");
  for (const auto& row : sheet->rows) absl::StrAppend(&text, "/", absl::StrJoin(row, "|"));
  for (const std::string& warning : warnings) absl::StrAppend(&text, "[", warning, "]");
  return text;
}

std::string as_utf16(const std::string& ascii) {
  std::string bytes = "\xff\xfe";
  for (const char c : ascii) bytes.append({c, '\0'});
  return bytes;
}

TEST(SampleSheet, IsTheSameHoweverItWasSaved) {
  for (const std::string& bytes : std::vector<std::string>{
           "Sample ID,dose\na,007\nb,2\n", "\ufeffSample ID,dose\r\na,007\r\nb,2",
           "Sample ID,dose\ra,007\rb,2\r", "Sample ID;dose\na;007\nb;2\n",
           "Sample ID\tdose\na\t007\nb\t2\n", as_utf16("Sample ID\tdose\r\na\t007\r\nb\t2\r\n"),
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
  EXPECT_EQ(sheet_text("file\na b\n#c\nd;e\nf\n"),
            "FILE/a b/#c/d;e/f[s.csv:3: this row becomes a task, but begins with #; if it is a "
            "comment, remove it]");
  EXPECT_EQ(sheet_text(",x\n0,a\n"), "COLUMN_1,X/0|a");
}

TEST(SampleSheet, TrailingDelimitersMakeNoLineAComment) {
  EXPECT_EQ(sheet_text("#SampleID\tday\nS1\tx\t\nS2\ty\t\n"),
            "SAMPLEID,DAY/S1|x/S2|y[s.csv:1: this line is read as the header; if it is a comment, "
            "remove it]");
  EXPECT_TRUE(
      absl::StartsWith(sheet_text("id,b,\n#1,x\nc,y\n"), "ID,B/#1|x/c|y[s.csv:2: this row"));
}

TEST(SampleSheet, WarnsOfEveryGuess) {
  EXPECT_EQ(sheet_text("Run 7,\n,\na,b\n1,2\n"), "A,B/1|2[s.csv:1: skipping a title or comment]");
  EXPECT_EQ(sheet_text("Run 7\n\na;b\n1;2\n3;4\n"),
            "A,B/1|2/3|4[s.csv:1: skipping a title or comment]");
  EXPECT_EQ(sheet_text("# by Ann, 2026\na,b\n1,2\n"),
            "A,B/1|2[s.csv:1: skipping a title or comment]");
  EXPECT_EQ(sheet_text("#id,b\n#1,2\n# 3,4\n"),
            "ID,B/#1|2[s.csv:3: skipping a title or comment][s.csv:2: this row becomes a task, but "
            "begins with #; if it is a comment, remove it]");
  EXPECT_EQ(sheet_text("id\tdays\n#q2:types\tnumeric\nS1\t1\n"),
            "ID,DAYS/S1|1[s.csv:2: skipping a title or comment]");
  EXPECT_TRUE(absl::StartsWith(sheet_text("Run 5,May,\na,b,c\n"),
                               "RUN_5,MAY,COLUMN_3/a|b|c[s.csv:1: this header has no name"));
  EXPECT_TRUE(
      absl::StartsWith(sheet_text("id,x,,\na,1,2,3\nb,4,5,6\n"),
                       "ID,X,COLUMN_3,COLUMN_4/a|1|2|3/b|4|5|6[s.csv:1: this header has no"));
  EXPECT_EQ(sheet_text("a,b\nJos\xe9,1\n"),
            "A,B/Jos\u00e9|1[s.csv is not in UTF-8; reading it as Windows-1252]");
  EXPECT_TRUE(absl::StartsWith(sheet_text("a,b\n1,2\n3\n"), "A,B/1|2/3|[s.csv:3: this row has"));
}

TEST(SampleSheet, ReadsOnlyTheSamplesOfASequencersSheet) {
  EXPECT_EQ(sheet_text("[Header],,\r\nIEMFileVersion,4,\r\n,,\r\n[Reads],,\r\n151,,\r\n[Data],,\r\n"
                       "Sample_ID,index,\r\nS1,ACGT,\r\nS2,TGCA,\r\n"),
            "SAMPLE_ID,INDEX/S1|ACGT/S2|TGCA[s.csv:6: reading only the section [Data]]");
  EXPECT_EQ(sheet_text("[Header]\nFileFormatVersion,2\n\n[BCLConvert_Data]\nLane,Sample_ID\n1,a\n\n"
                       "[Cloud_Data]\nSample_ID,Project,Kit\na,p,k\n"),
            "LANE,SAMPLE_ID/1|a[s.csv:4: reading only the section [BCLConvert_Data]]");
  EXPECT_EQ(sheet_text("[id]\na\nb\n"), "ID/a/b");
  EXPECT_EQ(sheet_text("id\n[a]\n[b]\n"), "ID/[a]/[b]");
  EXPECT_TRUE(absl::EndsWith(sheet_text("[id]\n[a]\n[b]\n"), "/[a]/[b]"));
  EXPECT_TRUE(absl::EndsWith(sheet_text("[id]\n[a]\nb\n"), "/[a]/b"));
}

TEST(SampleSheet, QuestionsTheHeaderOfOneColumn) {
  EXPECT_TRUE(absl::StartsWith(sheet_text("# sample\ncontrol\nS1\nS2\n"),
                               "SAMPLE/control/S1/S2[s.csv:1: this line is read as the header"));
  EXPECT_EQ(sheet_text("#SampleID\ncontrol\nS1\nS2\n"), "SAMPLEID/control/S1/S2");
  EXPECT_EQ(sheet_text("sample\nwt\n\nko\nko2\nko3\n"), "SAMPLE/wt/ko/ko2/ko3");
  EXPECT_TRUE(absl::StartsWith(sheet_text("sample\n\ncontrol\nS1\nS2\n"),
                               "SAMPLE/control/S1/S2[s.csv:1: this line is read as the header"));
  EXPECT_TRUE(absl::StartsWith(sheet_text("March\n\norgan\nliver\nbrain\n"),
                               "MARCH/organ/liver/brain[s.csv:1: this line is read as the header"));
  EXPECT_EQ(sheet_text("id\ncontrol\nS1\nS2\n"), "ID/control/S1/S2");
  EXPECT_EQ(sheet_text("id\n\ncontrol\n\nS1\n\nS2\n"), "ID/control/S1/S2");
}

TEST(SampleSheet, WarnsOfAMissingHeader) {
  for (const char* bytes : {"SRR001\nSRR002\n", "a.fq\nb.fq\n", "liver,/x/a\nbrain,/x/b\n"}) {
    EXPECT_TRUE(
        absl::StrContains(sheet_text(bytes), "s.csv:1: this line is read as the header, but"))
        << bytes;
  }
  for (const char* bytes : {"Details,,Values\nid,reads,dose\na,b,1\n", "***\nid\na\n"}) {
    EXPECT_TRUE(absl::StrContains(sheet_text(bytes), "s.csv:1: this header has a column without"));
  }
  EXPECT_EQ(sheet_text("fastq_1,R2\na_1.fq,S2\n"), "FASTQ_1,R2/a_1.fq|S2");
}

// The stored name of the output file with each warning in brackets, or the error.
std::string output_text(const std::string& pattern) {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>();
  spec.stdout_path = pattern;
  const SampleSheet sheet{{"SAMPLE_ID", "ORGAN"}, {{"a", "x/y"}, {"b", "z"}, {"c", "x_y"}}};
  if (const absl::Status status = attach_sheet(sheet, &spec); !status.ok()) {
    return std::string(status.message());
  }
  EXPECT_EQ(spec.options->output_columns, absl::StrContains(pattern, "%{") && pattern != "%{name}");
  std::vector<std::string> warnings;
  warn_of_shared_output(spec, &warnings);
  return spec.stdout_path.get() + (warnings.empty() ? "" : "[" + warnings[0] + "]");
}

TEST(SampleSheet, OutputNamesUseColumns) {
  for (const char* pattern : {"%{Sample ID}.out", "%{sample_id}.out", "%{XCE_ROW_SAMPLE_ID}.out"}) {
    EXPECT_EQ(output_text(pattern), "%{SAMPLE_ID}.out");
  }
  EXPECT_EQ(output_text("%{name}"),
            "%{name}[the sample sheet has no column 'name', so it is not replaced in %{name}, and "
            "tasks may overwrite each other's output]");
}

TEST(SampleSheet, WarnsIfTasksShareAnOutputFile) {
  for (const char* pattern : {"", "o-%a", "o-%4j", "/dev/null", "%{ORGAN}%a"}) {
    EXPECT_EQ(output_text(pattern), pattern);
  }
  for (const char* pattern : {"out", "%A.%x", "%%a"}) {
    EXPECT_TRUE(absl::StrContains(output_text(pattern), "[all tasks write to the same file"));
  }
  EXPECT_TRUE(absl::StrContains(output_text("%{organ}"), "[tasks 1 and 3 write to the same file"));
  EXPECT_TRUE(absl::StrContains(output_text("$XCE_ROW_ORGAN"),
                                "not expanded there, so add %a for the index or %{SAMPLE_ID}"));
}

TEST(SampleSheet, WarnsOfTotalsAndUnitsAndSkipsBlankRows) {
  const std::string rows = "id;n;ml\na;1;0,5\nb;2;1,25\n";
  for (const char* total : {"Total;3;1,75\n", "GRAND TOTAL:;;\n;;\n", ";Sum;9\n", ";3;1,75\n"}) {
    EXPECT_TRUE(absl::StrContains(sheet_text(rows + total),
                                  "[s.csv:4: this row becomes a task, but looks like a total"))
        << total;
  }
  EXPECT_TRUE(absl::StrContains(sheet_text("id,n\n,(mg)\na,1\n"), "[s.csv:2: this row becomes a"));
  for (const char* sample : {"Total RNA;4;1\n", "c;3;1,75\n", ";4;1,75\n"}) {
    EXPECT_FALSE(absl::StrContains(sheet_text(rows + sample), "[")) << sample;
  }
  EXPECT_EQ(sheet_text(rows + "\" \";\"\";\u00a0\n \n"), sheet_text(rows));
}

TEST(SampleSheet, NamesTheLineOfEachRowThatIsNoSample) {
  for (const auto& [bytes, warning] : std::vector<std::pair<std::string, std::string>>{
           {"id,file\n-,-\na,a.fq\n", "2: this row becomes a task, but looks like units"},
           {"id,n,m\n\u2013,mg,-\na,1,x\n", "2: this row becomes a task, but looks like units"},
           {"id,organ\n(text),[text]\na,x\n", "2: this row becomes a task, but looks like units"},
           {"id,n\ntext,mg\na,1\nb,2\n", "2: this row becomes a task, but looks like a header"},
           {"Project,Liver\nBy,Ann\norgan,reads\nx,x.fq\ny,y.fq\n",
            "3: this row becomes a task, but looks like a header"},
           {"Project,Liver\n\nSample ID,organ\na,x\n",
            "3: this row becomes a task, but looks like"},
           {"For March\nsample\nwt\nko\n", "2: this row becomes a task, but looks like a header"},
           {"Note: frozen, do not thaw\norgan,side\nx,y\n", "1: this line is read as the header"},
           {"id,n\na,1\nb,2\nTotal (2 rows),\n",
            "4: this row becomes a task, but looks like a tot"},
           {"id,n\na,1\nb,2\nTotal reads,3\n",
            "4: this row becomes a task, but looks like a total"},
           {"id,n\na,1\nb,2\nAll,3\n", "4: this row becomes a task, but looks like a total"},
           {"Project,Alpha\n\nstrain,medium\nx,agar\n", "1: this line is read as the header"},
           {"id,n\na,1\nb,2\n-,3\n", "4: this row becomes a task, but looks like a total"},
           {"id,n\na,1\nb,2\n---,---\n", "4: this row becomes a task, but looks like a note"},
           {"id,n\na,1\nb,2\nSource: LIMS,\n",
            "4: this row becomes a task, but looks like a note"}}) {
    EXPECT_TRUE(absl::StrContains(sheet_text(bytes), "[s.csv:" + warning)) << sheet_text(bytes);
  }
}

TEST(SampleSheet, OddSamplesGetNoWarning) {
  for (const char* bytes :
       {"id,dose\ncontrol,NA\na,1\nb,2\n", "id,dose\nS1,failed\nS2,1\nS3,2\n",
        "id,strand\na,-\nb,+\n", "id,dose,day\ncontrol,vehicle,1\na,1,1\nb,2,2\n",
        "dose\nvehicle\n1\n2\n", "id,note\nliver of mouse 1,\nliver of mouse 2,\n",
        "kind,n\nsample,1\ncontrol,2\n", "id,dose\nctrl,untreated\nS1,10\nS2,20\n",
        "lr,opt\nauto,adam\n0.1,sgd\n0.2,sgd\n", "run,init\nbaseline,scratch\na,a.pt\nb,b.pt\n"}) {
    EXPECT_FALSE(absl::StrContains(sheet_text(bytes), "[")) << sheet_text(bytes);
  }
}

TEST(SampleSheet, ErrorsNameTheLineAndTheCause) {
  for (const auto& [bytes, error] : std::vector<std::pair<std::string, std::string>>{
           {"", "s.csv:1: the sheet is empty"},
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
           {std::string(kMaxSheetBytes + 1, 'x'), "s.csv is too large"}}) {
    EXPECT_EQ(sheet_text(bytes).substr(0, error.size()), error);
  }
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
