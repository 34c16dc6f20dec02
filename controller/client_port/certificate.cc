#include "controller/client_port/certificate.h"

#include "controller/state/tables/identity.h"
#include "model/codes/service.h"
#include <algorithm>

namespace xce::service {

CodedText apply_certificate(const net::CertIdentity& certificate, Identity* hello) {
  const bool user = certificate.role == Role::kUser;
  if (hello->role != certificate.role)
    return code::kCertificateRoleMismatch(net::to_string(certificate), name_of(hello->role));
  if (user ? !hello->user.empty() && hello->user != certificate.name
           : hello->name != certificate.name)
    return code::kCertificateNameMismatch(net::to_string(certificate), name_of(hello->role),
                                          user ? hello->user : hello->name);
  if (user) hello->user = certificate.name;
  hello->voucher = certificate.voucher;
  hello->instance_key = certificate.instance_key;
  hello->host_key = certificate.host_key;
  hello->serial = certificate.serial;
  if (certificate.voucher != Role::kNone) {
    hello->name = certificate.voucher_name;
    if (certificate.uid == 0 || certificate.name == "root") {  // nobody's word makes root
      hello->user = certificate.voucher == Role::kWorker ? state::kRootOnWorker : "nobody";
      hello->uid = hello->gid = kNobodyId;
      return {};
    }
  }
  if (certificate.role == Role::kApiserver) return {};
  if (!user) hello->user.clear();
  hello->uid = user && certificate.has_ids ? certificate.uid : kNobodyId;
  hello->gid = user && certificate.has_ids ? certificate.gid : kNobodyId;
  return {};
}

bool apply_person(const Identity& connection, const Person& person, Identity* who, CodedText* why) {
  if (connection.role != Role::kApiserver) {
    *why = code::kOnBehalfNotAllowed(name_of(connection.role));
    return false;
  }
  if (person.user.empty()) {
    *why = code::kOnBehalfUserMissing();
    return false;
  }
  constexpr size_t kMaxBearerBytes = 256;  // of each text
  const Bearer& bearer = person.bearer;
  if (std::max({bearer.portal.size(), bearer.token_id.size(), bearer.token_name.size(),
                bearer.token_role.size()}) > kMaxBearerBytes) {
    *why = code::kClientNameTooLong(kMaxBearerBytes);
    return false;
  }
  *who = connection;
  who->user = person.user;
  who->bearer = person.bearer;
  if (person.administrator) return true;
  who->role = Role::kUser;
  who->uid = person.uid;
  who->gid = person.gid;
  return true;
}

}  // namespace xce::service
