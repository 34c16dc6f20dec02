// Prints the sum of the ranks and the number of ranks on the first host.
// With the argument "abort", the last rank aborts with code 7 instead. With "die", it is killed.
#include <mpi.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

enum { kCount = 1 << 18 };  // large enough for single-copy transfers
static int ranks[kCount], sums[kCount];

int main(int argc, char** argv) {
  int rank, size, neighbors;
  MPI_Comm host;
  MPI_Init(&argc, &argv);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Comm_size(MPI_COMM_WORLD, &size);
  if (argc > 1) {
    MPI_Barrier(MPI_COMM_WORLD);
    if (rank == size - 1 && argv[1][0] == 'd') raise(SIGKILL);
    if (rank == size - 1) MPI_Abort(MPI_COMM_WORLD, 7);
    pause();
  }
  ranks[0] = rank;
  MPI_Allreduce(ranks, sums, kCount, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  MPI_Comm_split_type(MPI_COMM_WORLD, MPI_COMM_TYPE_SHARED, 0, MPI_INFO_NULL, &host);
  MPI_Comm_size(host, &neighbors);
  if (rank == 0) printf("sum %d, %d here\n", sums[0], neighbors);
  return MPI_Finalize();
}
