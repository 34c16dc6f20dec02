// Fields by name, against a scripted controller. //e2e/features:client_functions_test uses a real cluster.
#include <cerrno>
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "libxce/client/testing/client_fixture.h"
#include "xce/fields.h"

namespace xce::client {
namespace {

using FieldsPtr = std::unique_ptr<xce_fields_t, void (*)(xce_fields_t*)>;

FieldsPtr own(xce_fields_t* fields) { return {fields, xce_free_fields}; }

std::string text_at(const FieldsPtr& fields, const char* path) {
  const char* text = "";
  EXPECT_EQ(xce_fields_get_text(fields.get(), path, &text), 0) << error().message;
  return text;
}

xce_job_spec_t spec_of_true() {
  static const char* const kArgs[] = {"true"};
  xce_job_spec_t spec;
  xce_job_spec_init(&spec);
  spec.args = kArgs;
  spec.nargs = 1;
  return spec;
}

TEST(CFields, ReturnsWhatWasSet) {
  const FieldsPtr fields = own(xce_fields_new());
  ASSERT_EQ(xce_fields_set_int(fields.get(), "number", 1), 0);
  ASSERT_EQ(xce_fields_set_int(fields.get(), "number", INT64_MIN), 0);
  ASSERT_EQ(xce_fields_set_bool(fields.get(), "flag", true), 0);
  ASSERT_EQ(xce_fields_set_text(fields.get(), "text", "\", \"hold\": true\n"), 0);
  ASSERT_EQ(xce_fields_set_json(fields.get(), "list", R"([1, {"host": "n1"}])"), 0);
  int64_t number = 0;
  bool flag = false;
  size_t count = 0;
  EXPECT_EQ(xce_fields_get_int(fields.get(), "number", &number), 0);
  EXPECT_EQ(xce_fields_get_bool(fields.get(), "flag", &flag), 0);
  EXPECT_EQ(xce_fields_get_count(fields.get(), "list", &count), 0);
  EXPECT_EQ(number, INT64_MIN);
  EXPECT_TRUE(flag);
  EXPECT_EQ(count, 2U);
  EXPECT_EQ(text_at(fields, "text"), "\", \"hold\": true\n");
  EXPECT_EQ(text_at(fields, "list/1/host"), "n1");
}

TEST(CFields, DistinguishesMissingNullAndMistypedFields) {
  const FieldsPtr fields = own(xce_fields_new());
  xce_fields_set_json(fields.get(), "a", R"([null, "1", 1.5, 18446744073709551615])");
  int64_t number = 7;
  for (const char* path : {"b", "", "a/4", "a/-", "a/x", "a/1/x", "~", "a/99999999999999999999"})
    EXPECT_EQ(xce_fields_get_int(fields.get(), path, &number), -ENOENT) << path;
  EXPECT_EQ(xce_fields_get_int(fields.get(), "a/0", &number), -ENODATA);
  for (const char* path : {"a", "a/1", "a/2", "a/3"})
    EXPECT_EQ(xce_fields_get_int(fields.get(), path, &number), -EINVAL) << path;
  EXPECT_STREQ(error().message, "field 'a/3' is not a signed 64-bit integer");
  EXPECT_EQ(number, 7);
}

TEST(CFields, RefusesInvalidInput) {
  const FieldsPtr fields = own(xce_fields_new());
  EXPECT_EQ(xce_fields_set_text(fields.get(), "name", "\xff"), -EILSEQ);
  EXPECT_EQ(xce_fields_set_int(fields.get(), "\xff", 1), -EILSEQ);
  EXPECT_EQ(xce_fields_set_text(fields.get(), "name", nullptr), -EINVAL);
  EXPECT_EQ(xce_fields_set_int(nullptr, "name", 1), -EINVAL);
  EXPECT_EQ(xce_fields_get_int(fields.get(), "name", nullptr), -EINVAL);
  for (const std::string& json : {std::string(), std::string("[1"), std::string(100000, '[')})
    EXPECT_EQ(xce_fields_set_json(fields.get(), "name", json.c_str()), -EINVAL);
}

TEST(CFields, ItemsOutliveTheirResult) {
  MockMaster master(serve);
  Client client({master.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  xce_job_page_t* page = nullptr;
  xce_host_t* hosts = nullptr;
  xce_queue_t* queues = nullptr;
  size_t nhosts = 0, nqueues = 0;
  ASSERT_EQ(xcecli_joblist(client, nullptr, &page), 0);
  ASSERT_EQ(xcecli_workerlist(client, &hosts, &nhosts), 0);
  ASSERT_EQ(xcecli_queuelist(client, &queues, &nqueues), 0);
  xce_fields_t *job = nullptr, *host = nullptr, *queue = nullptr;
  EXPECT_EQ(xce_job_fields(page, page->njobs, &job), -ERANGE);
  EXPECT_EQ(xce_host_fields(hosts, nhosts, &host), -ERANGE);
  EXPECT_EQ(xce_queue_fields(queues, nqueues, &queue), -ERANGE);
  EXPECT_EQ(xce_job_fields(page, 0, &job), 0);
  EXPECT_EQ(xce_host_fields(hosts, 0, &host), 0);
  EXPECT_EQ(xce_queue_fields(queues, 0, &queue), 0);
  xce_free_job_page(page);
  xce_free_hosts(hosts, nhosts);
  xce_free_queues(queues, nqueues);
  for (xce_fields_t* item : {job, host, queue}) EXPECT_EQ(text_at(own(item), "name"), "mock");
}

TEST(CFields, SubmitsTheSameJobByNameAsByStructMember) {
  MockMaster master(serve);
  Client client({master.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  xce_job_spec_t spec = spec_of_true();
  spec.cpus = 2;
  spec.options.features = "ib";
  spec.step.job = 5;
  const FieldsPtr more = own(xce_fields_new());
  xce_fields_set_int(more.get(), "cpus", 3);
  xce_fields_set_text(more.get(), "qos", "urgent");
  xce_fields_set_bool(more.get(), "step_cyclic", true);
  xce_submitted_t submitted = {};
  ASSERT_EQ(xcecli_jobsub_with(client, &spec, more.get(), &submitted), 0) << error().message;
  EXPECT_EQ(submitted.job, 42U);
  const uint64_t by_name = master.seen().back().body_hash;

  ASSERT_EQ(xcecli_jobsub(client, &spec, nullptr), 0);
  EXPECT_NE(master.seen().back().body_hash, by_name);
  spec.cpus = 3;
  spec.options.qos = "urgent";
  spec.step.cyclic = true;
  ASSERT_EQ(xcecli_jobsub(client, &spec, nullptr), 0);
  EXPECT_EQ(master.seen().back().body_hash, by_name);
}

TEST(CFields, SendsNothingForAnUnknownOrMistypedField) {
  MockMaster master(serve);
  Client client({master.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  const xce_job_spec_t spec = spec_of_true();
  for (const char* name : {"colour", "cpus", "script"}) {
    const FieldsPtr more = own(xce_fields_new());
    xce_fields_set_text(more.get(), name, "blue");
    EXPECT_EQ(xcecli_jobsub_with(client, &spec, more.get(), nullptr), -EINVAL);
    EXPECT_NE(std::string(error().message).find(name), std::string::npos) << error().message;
    EXPECT_EQ(xcecli_call(client, "jobmodify", more.get(), nullptr), -EINVAL);
  }
  EXPECT_EQ(master.count(Which::JOB_SUBMIT) + master.count(Which::JOB_CTRL), 0U);
}

TEST(CFields, RefusesASpecWithACountButNoPointer) {
  MockMaster master(serve);
  Client client({master.port()});
  const FieldsPtr more = own(xce_fields_new());
  for (const auto count : {&xce_job_spec_t::script_len, &xce_job_spec_t::nargs,
                           &xce_job_spec_t::nenv, &xce_job_spec_t::narray}) {
    xce_job_spec_t spec;
    xce_job_spec_init(&spec);
    spec.*count = 1;
    const uint64_t id = 1;
    EXPECT_EQ(xcecli_jobsub_with(client, &spec, more.get(), nullptr), -EINVAL);
    EXPECT_EQ(xcecli_jobsub(client, &spec, nullptr), -EINVAL);
    EXPECT_EQ(xcecli_jobmodify(client, &id, 1, &spec, 1), -EINVAL);
  }
}

}  // namespace
}  // namespace xce::client
