// Uses MPI Sessions to print the sum of all ranks, of the even ones, and of those below half.
// With an argument, the last rank aborts with code 7 instead.
#include <mpi.h>
#include <stdio.h>

enum { kRounds = 3 };  // a tag may be used again

static MPI_Comm create(MPI_Group group, const char* tag) {
  MPI_Comm comm;
  MPI_Comm_create_from_group(group, tag, MPI_INFO_NULL, MPI_ERRORS_ARE_FATAL, &comm);
  return comm;
}

static int sum_and_free(int rank, MPI_Comm comm) {
  int sum;
  MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, comm);
  MPI_Comm_free(&comm);
  return sum;
}

// Only the ranks first, first + stride, ... last take part. The others get 0.
static int sum_of_range(MPI_Group world, const char* tag, int first, int last, int stride) {
  int range[1][3] = {{first, last, stride}}, rank, place, sum = 0;
  MPI_Group group;
  MPI_Group_range_incl(world, 1, range, &group);
  MPI_Group_rank(world, &rank);
  MPI_Group_rank(group, &place);
  if (place != MPI_UNDEFINED) sum = sum_and_free(rank, create(group, tag));
  MPI_Group_free(&group);
  return sum;
}

int main(int argc, char** argv) {
  MPI_Session session;
  MPI_Group world;
  int rank, size, all = 0, even = 0, low = 0;
  (void)argv;
  MPI_Session_init(MPI_INFO_NULL, MPI_ERRORS_ARE_FATAL, &session);
  MPI_Group_from_session_pset(session, "mpi://WORLD", &world);
  MPI_Group_rank(world, &rank);
  MPI_Group_size(world, &size);
  MPI_Comm comm = create(world, "all");
  if (argc > 1) {
    MPI_Barrier(comm);
    if (rank == size - 1) MPI_Abort(comm, 7);
    MPI_Barrier(comm);  // MPICH passes the abort on as a message, which only an MPI call receives
  }
  for (int round = 0; round < kRounds; ++round) {
    MPI_Comm half;
    MPI_Comm_split(comm, rank < size / 2, 0, &half);
    low = sum_and_free(rank, half);
    even = sum_of_range(world, "even", 0, size - 1, 2);
    sum_of_range(world, "odd", 1, size - 1, 2);
    sum_of_range(world, "high", size / 2, size - 1, 1);
    all = sum_of_range(world, "all", 0, size - 1, 1);
  }
  if (rank == 0) printf("sums %d %d %d\n", all, even, low);
  MPI_Comm_disconnect(&comm);
  MPI_Group_free(&world);
  return MPI_Session_finalize(&session);
}
