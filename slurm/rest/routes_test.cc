// The answers that need no cluster. apiserver/e2e tests the others.
#include "slurm/rest/routes.h"

#include <gtest/gtest.h>

#include <utility>

namespace xce::slurm::rest {
namespace {

Request request_for(const char* method, const char* path) {
  Request request;
  request.method = method;
  request.path = path;
  request.now_ms = 1796131200000;
  return request;
}

JsonRequest document_for(const Request& request, int status) {
  const Answer given = answer(nullptr, request).value();
  EXPECT_EQ(given.status, status) << given.text;
  EXPECT_FALSE(given.asked);
  return JsonRequest::parse(given.text);
}

TEST(Routes, UnknownVersionsAndOperationsAreNotFound) {
  for (const char* path : {"/slurm/v0.0.39/ping", "/slurm/v0.0.47/ping", "/slurm/v0.0.42/nope",
                           "/slurm/v0.0.42/job", "/slurm/v0.0.42/ping/more", "/slurm/", ""}) {
    const Answer given = answer(nullptr, request_for("GET", path)).value();
    EXPECT_EQ(given.status, kNotFound) << path;
    EXPECT_FALSE(given.is_json);
  }
}

TEST(Routes, ARefusalHasTheEmptyListOfItsRoute) {
  Request request = request_for("GET", "/slurm/v0.0.42/jobs/");
  request.refusal_status = kBadToken;
  request.refusal = "the token has expired";
  const JsonRequest document = document_for(request, kBadToken);
  EXPECT_EQ(document.at("jobs"), JsonRequest::array());
  EXPECT_EQ(document.at("errors").at(0).at("error_number"), 1007);
  EXPECT_EQ(document.at("errors").at(0).at("description"), request.refusal);
}

TEST(Routes, RefusesMistakesBeforeAskingTheCluster) {
  document_for(request_for("GET", "/slurm/v0.0.42/job/abc"), kUnprocessable);
  document_for(request_for("GET", "/slurm/v0.0.42/job/7_[1-5000]"), kUnprocessable);
  document_for(request_for("DELETE", "/slurm/v0.0.42/job/7.0"), kUnprocessable);
  Request filtered = request_for("GET", "/slurmdb/v0.0.42/jobs");
  filtered.query["exit_code"] = "0";
  document_for(filtered, kUnprocessable);
  Request submission = request_for("POST", "/slurm/v0.0.46/job/submit");
  submission.body = "{x";
  document_for(submission, kBadRequest);
  submission.body = R"({"job": {"script": "#!/bin/sh\ntrue\n", "environment": ["A=1"]}})";
  const JsonRequest document = document_for(submission, kUnprocessable);
  EXPECT_EQ(document.at("errors").at(0).at("error_number"), 2063);
  EXPECT_FALSE(document.contains("job_id"));
}

TEST(Routes, ASelectorThatIsNotUnderstoodCancelsNothing) {
  Request request = request_for("DELETE", "/slurm/v0.0.40/jobs/");
  EXPECT_EQ(document_for(request, kUnprocessable).at("status"), JsonRequest::array());
  for (const auto& [name, value] : {std::pair("wckey", "false"),
                                    {"name", "a"},
                                    {"jobs", ""},
                                    {"jobs", "7.0"},
                                    {"jobs", "x"},
                                    {"account", ","},
                                    {"job_state", "SLEEPY"},
                                    {"nodes", "n["},
                                    {"user_id", "7"},
                                    {"flags", "OUT_OF_MEMORY"}}) {
    request.query = {{"user_name", "ann"}, {name, value}};
    document_for(request, kUnprocessable);
  }
}

TEST(Routes, AnUpdateNamesOneJob) {
  for (const char* path :
       {"/slurm/v0.0.41/job/7,8", "/slurm/v0.0.42/job/7_[1-2]", "/slurm/v0.0.42/job/7.0"}) {
    Request request = request_for("POST", path);
    request.body = R"({"name": "a"})";
    EXPECT_EQ(document_for(request, kUnprocessable).at("results"), JsonRequest::array());
  }
}

TEST(Routes, TheOpenApiDocumentDefinesAllThatItRefersTo) {
  const JsonRequest document = document_for(request_for("GET", "/openapi/v3"), kOk);
  EXPECT_TRUE(document.at("paths").at("/slurm/v0.0.40/job/submit").contains("post"));
  EXPECT_TRUE(document.at("paths").at("/slurmdb/v0.0.46/jobs/").contains("get"));
  const JsonRequest leaves = document.flatten();
  for (const auto& leaf : leaves.items()) {
    if (leaf.key().rfind("/$ref") == std::string::npos) continue;
    const std::string target = leaf.value().get<std::string>().substr(1);
    EXPECT_TRUE(document.contains(JsonRequest::json_pointer(target))) << target;
  }
}

}  // namespace
}  // namespace xce::slurm::rest
