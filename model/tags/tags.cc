#include "model/tags/tags.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/utf8.h"
#include "model/codes/tags.h"

namespace xce {
namespace {

std::pair<std::string, std::string> key_and_value(const std::string& tag) {
  return absl::StrSplit(tag, absl::MaxSplits('=', 1));
}

bool is_tag_key(const std::string& key) {
  return !key.empty() && key.size() <= kMaxTagKeyBytes &&
         std::all_of(key.begin(), key.end(), [](unsigned char c) {
           return absl::ascii_isalnum(c) || absl::StrContains("_.:/-", static_cast<char>(c));
         });
}

bool names_submitter(const std::string& tag) {
  return absl::StartsWith(tag, absl::StrCat(kSubmitterKey, "="));
}

}  // namespace

std::vector<std::string> split_tags(const std::string& list) {
  std::vector<std::string> tags;
  for (const std::string& piece : std::vector<std::string>(absl::StrSplit(list, ','))) {
    const bool begins_tag = absl::StrContains(piece, '=') && is_tag_key(key_and_value(piece).first);
    if (tags.empty() || begins_tag || !absl::StrContains(tags.back(), '=')) {
      tags.push_back(piece);
    } else {
      absl::StrAppend(&tags.back(), ",", piece);
    }
  }
  return tags;
}

CodedText check_tags(const std::vector<std::string>& tags) {
  const size_t count =
      tags.size() - (std::any_of(tags.begin(), tags.end(), names_submitter) ? 1 : 0);
  if (count > kMaxTags) return code::kTooManyTags(kMaxTags, count);
  for (const std::string& tag : tags) {
    const auto [key, value] = key_and_value(tag);
    if (!is_tag_key(key)) {
      return code::kInvalidTagKey(utf8::cut(key, kMaxTagKeyBytes), kMaxTagKeyBytes);
    }
    if (value.size() > kMaxTagValueBytes || !utf8::is_valid(value) ||
        std::any_of(value.begin(), value.end(), absl::ascii_iscntrl)) {
      return code::kInvalidTagValue(key, kMaxTagValueBytes);
    }
  }
  return {};
}

void add_default_tags(const std::vector<std::string>& tags, JobSpec* job) {
  if (tags.empty() && job->options->tags.empty()) return;
  JobOptions options = job->options;
  std::map<std::string, std::string> values;
  for (const std::vector<std::string>* const list : {&tags, &job->options->tags}) {
    for (const std::string& tag : *list) {
      auto [key, value] = key_and_value(tag);
      values[std::move(key)] = std::move(value);
    }
  }
  options.tags.clear();
  for (const auto& [key, value] : values) options.tags.push_back(absl::StrCat(key, "=", value));
  job->options = std::move(options);
}

std::string submitter_tag(JobId submitter) { return absl::StrCat(kSubmitterKey, "=", submitter); }

JobId submitter_of(const JobSpec& job) {
  const std::vector<std::string>& tags = job.options->tags;
  const auto tag = std::find_if(tags.begin(), tags.end(), names_submitter);
  JobId id = 0;
  return tag != tags.end() && absl::SimpleAtoi(key_and_value(*tag).second, &id) ? id : 0;
}

void set_submitter(JobId submitter, JobSpec* job) {
  if (!job->options->tags.empty()) {
    JobOptions options = job->options;
    options.tags.erase(std::remove_if(options.tags.begin(), options.tags.end(), names_submitter),
                       options.tags.end());
    job->options = std::move(options);
  }
  if (submitter != 0) add_default_tags({submitter_tag(submitter)}, job);
}

std::vector<std::string> search_terms_of(const JobSpec& job) {
  std::vector<std::string> terms = job.options->tags;
  for (const std::string& tag : job.options->tags) terms.push_back(tag.substr(0, tag.find('=')));
  return terms;
}

}  // namespace xce
