// Behaves like sum.c, but uses only Slurm's libpmi2.
#include <assert.h>
#include <signal.h>
#include <slurm/pmi2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { kSize = PMI2_MAX_VALLEN };

int main(int argc, char** argv) {
  int spawned, size, rank, app, found, length, place, places, sum = 0, neighbors = 0;
  char job[kSize], key[kSize], value[kSize], left[kSize], right[kSize];
  assert(PMI2_Init(&spawned, &size, &rank, &app) == 0);
  assert(PMI2_Job_GetId(job, kSize) == 0);
  assert(PMI2_Info_GetJobAttr("PMI_process_mapping", value, kSize, &found) == 0 && found);
  sprintf(key, "rank-%d", rank);
  sprintf(value, "%d; a=b\nc", rank);
  assert(PMI2_KVS_Put(key, value) == 0 && PMI2_Info_PutNodeAttr(key, "here") == 0);
  assert(PMI2_KVS_Fence() == 0);
  if (argc > 1 && rank == size - 1 && argv[1][0] == 'd') raise(SIGKILL);
  if (argc > 1 && rank == size - 1) PMI2_Abort(7, argv[1]);
  assert(PMIX_Ring(value, &place, &places, left, right, kSize) == 0 && place == rank);
  assert(atoi(left) == (rank + size - 1) % size && atoi(right) == (rank + 1) % size);
  for (int other = 0; other < size; ++other) {
    sprintf(key, "rank-%d", other);
    assert(PMI2_KVS_Get(job, PMI2_ID_NULL, key, value, kSize, &length) == 0);
    assert(strcmp(value + 1, "; a=b\nc") == 0);
    sum += atoi(value);
    assert(PMI2_Info_GetNodeAttr(key, value, kSize, &found, 0) == 0);
    neighbors += found;
  }
  if (rank == 0) printf("sum %d, %d here\n", sum, neighbors);
  return PMI2_Finalize();
}
