// The release of Slurm that the commands imitate. Pure.
#ifndef XCE_LIBXCE_SUBMIT_SLURM_RELEASE_H_
#define XCE_LIBXCE_SUBMIT_SLURM_RELEASE_H_

#include <string>

namespace xce::slurm {

struct Release {
  int year = 22, month = 5;

  bool at_least(int other_year, int other_month) const {
    return year != other_year ? year > other_year : month >= other_month;
  }
};

// The last number of the version that is reported: 8 for 22.05.8.
int micro_version(const Release& release);
// "22.05.8"
std::string version_text(const Release& release);

}  // namespace xce::slurm

#endif  // XCE_LIBXCE_SUBMIT_SLURM_RELEASE_H_
