// The part of the enroot command that launchers for pyxis use to manage their containers: list,
// exec, export and remove. The container NAME is called pyxis_NAME here. Whatever does not concern
// XCE's containers is passed to a real enroot, if PATH has one. For a single-threaded process.
#ifndef XCE_SLURM_ENROOT_ENROOT_H_
#define XCE_SLURM_ENROOT_ENROOT_H_

#include <string>
#include <vector>

namespace xce::slurm {

// Takes the words after the program's name, and returns the exit status.
int enroot_main(const std::vector<std::string>& words);

// The end of `srun --help`. Launchers that find "[pyxis]" there also call enroot, so it is
// empty unless the first enroot on PATH is this one.
std::string pyxis_notice();

}  // namespace xce::slurm

#endif  // XCE_SLURM_ENROOT_ENROOT_H_
