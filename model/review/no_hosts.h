// How a queue without hosts is stored. PURE.
#ifndef XCE_MODEL_REVIEW_NO_HOSTS_H_
#define XCE_MODEL_REVIEW_NO_HOSTS_H_

namespace xce::cli {

// The host list of a partition without nodes. An empty list would mean all hosts.
inline constexpr char kNoHosts[] = "no-hosts";

}  // namespace xce::cli

#endif  // XCE_MODEL_REVIEW_NO_HOSTS_H_
