// The upper half of the ranks forms a PMIx group, passes a fence, and reads each other's group data,
// as Open MPI does with libfabric. The last rank prints the sum of that data.
#include <assert.h>
#include <pmix.h>
#include <stdio.h>

static size_t construct(const pmix_proc_t* members, size_t count, size_t own_data) {
  pmix_info_t data, options[2], *results;
  pmix_data_array_t array = {PMIX_INFO, 1, &data};
  size_t result_count;
  PMIx_Info_load(&data, PMIX_GROUP_LOCAL_CID, &own_data, PMIX_SIZE);
  PMIx_Info_load(&options[0], PMIX_GROUP_ASSIGN_CONTEXT_ID, NULL, PMIX_BOOL);
  PMIx_Info_load(&options[1], PMIX_GROUP_INFO, &array, PMIX_DATA_ARRAY);
  assert(PMIx_Group_construct("upper", members, count, options, 2, &results, &result_count) == 0);
  for (size_t i = 0; i < result_count; ++i)
    if (PMIX_CHECK_KEY(&results[i], PMIX_GROUP_CONTEXT_ID)) return results[i].value.data.size;
  abort();
}

int main(void) {
  pmix_proc_t self, all, members[64];
  pmix_value_t* value;
  pmix_info_t of_group;
  size_t count = 0, sum = 0;
  assert(PMIx_Init(&self, NULL, 0) == 0);
  PMIX_LOAD_PROCID(&all, self.nspace, PMIX_RANK_WILDCARD);
  assert(PMIx_Get(&all, PMIX_JOB_SIZE, NULL, 0, &value) == 0);
  const uint32_t size = value->data.uint32;
  for (uint32_t rank = size / 2; rank < size; ++rank, ++count)
    PMIX_LOAD_PROCID(&members[count], self.nspace, rank);
  if (self.rank >= size / 2) {
    const size_t id = construct(members, count, 100 + self.rank);
    assert(PMIx_Fence(members, count, NULL, 0) == 0);
    PMIX_INFO_CONSTRUCT(&of_group);
    PMIx_Info_load(&of_group, PMIX_GROUP_CONTEXT_ID, &id, PMIX_SIZE);
    PMIX_INFO_SET_QUALIFIER(&of_group);
    for (size_t i = 0; i < count; ++i) {
      assert(PMIx_Get(&members[i], PMIX_GROUP_LOCAL_CID, &of_group, 1, &value) == 0);
      sum += value->data.size;
    }
    assert(PMIx_Group_destruct("upper", NULL, 0) == 0);
  }
  if (self.rank == size - 1) printf("sum %zu\n", sum);
  return PMIx_Finalize(NULL, 0);
}
