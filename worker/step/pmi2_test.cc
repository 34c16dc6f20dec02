// Edge cases of the protocol. e2e/system/worker/mpi_test.py runs the real client.
#include "worker/step/pmi2.h"

#include <gtest/gtest.h>

namespace xce::worker {
namespace {

// Returns the replies as "RANK:FIELDS".
std::string ask_pmi2(Pmi2* pmi, uint32_t rank, const std::string& fields) {
  std::string length = std::to_string(fields.size());
  length.resize(6, ' ');
  std::string text;
  for (const Pmi2::Reply& reply : pmi->answer(rank, length + fields))
    text += std::to_string(reply.rank) + ":" + reply.bytes.substr(6);
  return text;
}

TEST(Pmi2, SplitsInputIntoCompleteMessages) {
  std::string_view input = "cmd=init\n4     a=\n;     4b=c;";
  EXPECT_EQ(take_pmi_message(&input), "cmd=init");
  EXPECT_EQ(take_pmi_message(&input), "4     a=\n;");
  for (size_t size = 0; size < input.size(); ++size) {
    std::string_view start = input.substr(0, size);
    EXPECT_FALSE(take_pmi_message(&start)) << size;
  }
  EXPECT_EQ(take_pmi_message(&input), "     4b=c;");
  EXPECT_TRUE(input.empty());
}

TEST(Pmi2, AThreadWaitsForAHostAttribute) {
  Pmi2 pmi("1.0", 2, "");
  EXPECT_EQ(ask_pmi2(&pmi, 1, "cmd=info-getnodeattr;key=k;wait=FALSE;"),
            "1:cmd=info-getnodeattr-response;rc=0;found=FALSE;");
  EXPECT_EQ(ask_pmi2(&pmi, 1, "cmd=info-getnodeattr;thrid=9;key=k;wait=TRUE;"), "");
  EXPECT_EQ(ask_pmi2(&pmi, 0, "cmd=info-putnodeattr;key=k;value=;;a;;;"),
            "1:cmd=info-getnodeattr-response;thrid=9;rc=0;found=TRUE;value=;;a;;;"
            "0:cmd=info-putnodeattr-response;rc=0;");
}

TEST(Pmi2, RefusesUnknownMalformedAndOversizedRequests) {
  Pmi2 pmi("1.0", 1, "");
  for (const char* fields : {"cmd=spawn;", "", "cmd", "cmd=finalize", "cmd=finalize;;"})
    EXPECT_NE(ask_pmi2(&pmi, 0, fields).find("rc=-1;"), std::string::npos) << fields;
  EXPECT_EQ(ask_pmi2(&pmi, 0, "cmd=kvs-put;key=k;value=" + std::string(9000, 'x') + ";"),
            "0:cmd=kvs-put-response;rc=-1;errmsg=too much data;");
  EXPECT_EQ(pmi.take_part(), "");
}

}  // namespace
}  // namespace xce::worker
