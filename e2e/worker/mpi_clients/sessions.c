// Uses MPI Sessions to print the sum of all ranks, of the even ones, and of all but rank 1.
#include <mpi.h>
#include <stdio.h>

int main(void) {
  MPI_Session session;
  MPI_Group group;
  MPI_Comm comms[3];
  int rank, sums[3];
  MPI_Session_init(MPI_INFO_NULL, MPI_ERRORS_ARE_FATAL, &session);
  MPI_Group_from_session_pset(session, "mpi://WORLD", &group);
  MPI_Comm_create_from_group(group, "all", MPI_INFO_NULL, MPI_ERRORS_ARE_FATAL, &comms[0]);
  MPI_Comm_rank(comms[0], &rank);
  MPI_Comm_split(comms[0], rank % 2, 0, &comms[1]);
  MPI_Comm_split(comms[0], rank == 1, 0, &comms[2]);
  for (int i = 0; i < 3; ++i) MPI_Allreduce(&rank, &sums[i], 1, MPI_INT, MPI_SUM, comms[i]);
  if (rank == 0) printf("sums %d %d %d\n", sums[0], sums[1], sums[2]);
  MPI_Barrier(comms[0]);
  for (int i = 0; i < 3; ++i) MPI_Comm_free(&comms[i]);
  MPI_Group_free(&group);
  return MPI_Session_finalize(&session);
}
