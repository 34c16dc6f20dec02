// Tags group jobs, such as those of one run of a pipeline. A job's tags are KEY=VALUE texts, sorted
// by key, with each key once. A filter names KEY=VALUE, or KEY for any value. PURE.
#ifndef XCE_MODEL_TAGS_TAGS_H_
#define XCE_MODEL_TAGS_TAGS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "model/types/job.h"

namespace xce {

inline constexpr size_t kMaxTags = 32;  // of a job, and of a filter
inline constexpr size_t kMaxTagKeyBytes = 64;
inline constexpr size_t kMaxTagValueBytes = 256;

// The variable whose tags every submission of a process gets.
inline constexpr char kTagsVariable[] = "XCE_TAGS";

// Splits "run=rna7,stage=align". A comma that no KEY= follows is part of a value.
std::vector<std::string> split_tags(const std::string& list);

// Why these are not valid tags of a job or a filter; empty if they are.
CodedText check_tags(const std::vector<std::string>& tags);

// Gives the job those of `tags` whose keys it lacks, and sorts its tags. Within each list, the last
// value of a key counts. KEY alone gets an empty value.
void add_default_tags(const std::vector<std::string>& tags, JobSpec* job);

// The controllers give this tag to a job that another job of its owner submits. Its value is that
// job's ID. It does not count against kMaxTags.
inline constexpr char kSubmitterKey[] = "submitted-by";
std::string submitter_tag(JobId submitter);
// 0 stands for none.
JobId submitter_of(const JobSpec& job);
void set_submitter(JobId submitter, JobSpec* job);

// The texts by which a filter finds the job: each of its tags, and each key.
std::vector<std::string> search_terms_of(const JobSpec& job);

}  // namespace xce

#endif  // XCE_MODEL_TAGS_TAGS_H_
