#include "model/wire/testing/hostile.h"

#include <iterator>

namespace xce::wire {
namespace {

constexpr size_t kItems = 100'000;          // of the longest list
constexpr size_t kTextBytes = 1024 * 1024;  // of the longest text
constexpr size_t kKnownJobs = 50;
constexpr const char* kJobFields[] = {"id",      "ids",     "jobId", "jobInfo",
                                      "arrayId", "afterId", "jobs"};

}  // namespace

Hostile::Hostile(uint64_t seed) : filler_(seed, kItems, kTextBytes) {
  words_.numbers = {
      {"action", {0, 1, 2, 3, 4, 5, 6, 7}},
      {"attempt", {0, 1}},
      {"count", {1}},
      {"cpus", {1, 1, 2}},
      {"hold", {0, 1}},
      {"instance", {7}},
      {"kind", {0, 1, 2, 3, 4}},
      {"limit", {0, 1000}},
      {"modify", {0, 1}},
      {"modifyMask", {1, 2, 4, 8, 15, 16, 64, 0xffff0}},
      {"nodes", {1}},
      {"options", {0, 0, 1}},
      {"outboxSeq", {1, 2, 3, 4}},
      {"outcome", {5, 6, 7}},
      {"role", {1, 2, 3}},
      {"step", {0, 0, 0, 1}},
      {"wholeArray", {0, 1}},
  };
  words_.texts = {
      {"args", {"true"}},
      {"env", {"A=1", "B=2"}},
      {"Gres.name", {"gpu"}},
      {"name", {"default", "night"}},
      {"queue", {"", "default"}},
      {"script", {"#!/bin/sh\ntrue\n"}},
      {"submitKey", {"", "", "key 1", "key 2"}},
  };
  for (const char* field : kJobFields) words_.numbers[field] = {0, 1};
}

void Hostile::know_job(uint64_t id) {
  for (const char* field : kJobFields) {
    auto& ids = words_.numbers[field];
    if (ids.size() >= kKnownJobs) ids.erase(ids.begin());
    ids.push_back(id);
  }
}

void Hostile::fill(Op::Builder op, size_t bytes) {
  constexpr uint64_t kOdd[] = {2, 8, 30};
  constexpr size_t kShares[] = {1, 7, 150, 6000};
  const uint64_t odd = kOdd[upto(std::size(kOdd))];
  filler_.speak(&words_, odd, bytes / kShares[upto(std::size(kShares))]);
  const capnp::DynamicStruct::Builder to = op;
  switch (upto(4)) {
    case 0: filler_.fill(to, "jobSubmit"); break;
    case 1: filler_.fill(to, "jobCtrl"); break;
    default: {
      const auto members = to.getSchema().getUnionFields();
      const auto member = members[static_cast<unsigned>(upto(members.size()))];
      filler_.fill(to, member.getProto().getName().cStr());
    }
  }
}

}  // namespace xce::wire
