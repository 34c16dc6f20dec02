// Where the controllers are, and the TLS files, as every program finds them, with or without flags.
#ifndef XCE_FRONTEND_SESSION_SETTINGS_H_
#define XCE_FRONTEND_SESSION_SETTINGS_H_

#include "libxce/client/found_settings.h"

namespace xce::cli {

inline constexpr int kPeopleDeadlineMs = 30000;
inline constexpr int kPatientMs = 1000 * 1000 * 1000;  // a deadline that outlasts any outage

using client::config_files;
using client::find_masters;
using client::find_text;
using client::find_tls;
using client::Masters;
using client::Tls;
using client::up_file;

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_SETTINGS_H_
