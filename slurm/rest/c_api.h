/* Slurm's REST API for the API server, which provides HTTP, authentication and retries. Nothing is
 * kept between calls, so each can be repeated or abandoned. Any thread. */
#ifndef XCE_SLURM_REST_C_API_H_
#define XCE_SLURM_REST_C_API_H_

#include <stdbool.h>
#include <stddef.h>
#include <xce/client.h>

#ifdef __cplusplus
extern "C" {
#endif

/* NOLINTNEXTLINE(modernize-use-using): also for C */
typedef struct {
  int status;   /* of HTTP */
  bool is_json; /* otherwise plain text */
  bool asked;   /* whether the controllers were asked */
  char* text;   /* the next part of the body */
  char* cursor; /* with which to get the part after it; "": there is none */
} xce_slurm_answer_t;

/* Answers with the rights of this thread's user (xcecli_act_for). `request` is a JSON object with
 * the members of Request in call.h. `ctx` may be NULL for a refusal and for the OpenAPI document.
 * Returns 0, and the caller frees both strings with free(). -E_XCE_NOMASTER and
 * -E_XCE_OUTCOME_UNKNOWN mean that the same call should be repeated. */
int xce_slurm_answer(xcecli_ctx_t ctx, const char* request, const char* body, size_t body_size,
                     xce_slurm_answer_t* out);

#ifdef __cplusplus
}
#endif

#endif /* XCE_SLURM_REST_C_API_H_ */
