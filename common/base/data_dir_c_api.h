/* make_data_dir() of data_dir.h for the API server, which is written in Go. I/O; thread safe. */
#ifndef XCE_COMMON_BASE_DATA_DIR_C_API_H_
#define XCE_COMMON_BASE_DATA_DIR_C_API_H_

#ifdef __cplusplus
extern "C" {
#endif

/* For a --data-dir whose files are private, and whose contents the caller has checked. Returns
 * NULL, or what is wrong, which the caller frees with free(). */
char* xce_make_data_dir(const char* path);

#ifdef __cplusplus
}
#endif

#endif /* XCE_COMMON_BASE_DATA_DIR_C_API_H_ */
