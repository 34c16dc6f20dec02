// A stub for each function of functions.inc, which jumps through that function's slot. Every slot
// first points to load_and_retry. See loader.cc.
#ifdef __x86_64__
#include <cet.h>

        .section .data.rel.ro.xce_openssl_slots, "aw"
        .balign 4096  // the loader changes the protection of this page
        .globl xce_openssl_slots
        .hidden xce_openssl_slots
xce_openssl_slots:

        .section .rodata.xce_openssl_names, "a"
        .globl xce_openssl_names
        .hidden xce_openssl_names
xce_openssl_names:

.macro forward name
        .section .data.rel.ro.xce_openssl_slots
1:      .quad load_and_retry
        .section .rodata.xce_openssl_names
        .asciz "\name"
        .text
        .globl \name
        .hidden \name
        .type \name, @function
\name:  _CET_ENDBR
        lea 1b(%rip), %r11
        jmp *(%r11)
.endm

#include "common/net/openssl_on_demand/functions.inc"

        .section .data.rel.ro.xce_openssl_slots
        .org xce_openssl_slots + 4096  // fails if the slots need more than the page
        .section .rodata.xce_openssl_names
        .byte 0

// %r11 points to the slot. None of the functions takes a floating-point argument.
        .text
load_and_retry:
        .cfi_startproc
        _CET_ENDBR
        .irp register, rdi, rsi, rdx, rcx, r8, r9, rax, r11, r11  // an odd number aligns the stack
        push %\register
        .cfi_adjust_cfa_offset 8
        .endr
        call xce_load_openssl
        .irp register, r11, r11, rax, r9, r8, rcx, rdx, rsi, rdi
        pop %\register
        .cfi_adjust_cfa_offset -8
        .endr
        jmp *(%r11)
        .cfi_endproc
#endif

        .section .note.GNU-stack, "", %progbits
