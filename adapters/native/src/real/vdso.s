# The code that each guest gets: the gate, and the clock functions of its vDSO.
# The clock page has four words: the monotonic time, the time at which the thread must stop, the offset of the wall
# clock, and the time that a look takes.

.pushsection .rodata.splitbrain_guest_code, "a"
.globl splitbrain_guest_code
.hidden splitbrain_guest_code
splitbrain_guest_code:
    .long .Lgate - splitbrain_guest_code
    .long .Lclock_gettime - splitbrain_guest_code
    .long .Lgettimeofday - splitbrain_guest_code
    .long .Ltime - splitbrain_guest_code
    .long .Lgetcpu - splitbrain_guest_code

# Makes a real call, which the filter knows by its address. Then stops at a second one, with the result in rdi.
.Lgate:
    syscall
    mov rdi, rax
    mov eax, 39
    syscall
    ud2

# Advances the clock and returns it, or sets the flags to "above" if the time of the thread is used up.
.Lread:
    movabs r8, {clock}
    mov rax, [r8]
    add rax, [r8 + 24]
    cmp rax, [r8 + 8]
    ja 2f
    mov [r8], rax
2:  ret

# Splits rax into seconds in rax, and nanoseconds in rdx.
.Lsplit:
    xor edx, edx
    mov ecx, 1000000000
    div rcx
    ret

.Lclock_gettime:
    cmp edi, 7
    ja 4f
    mov eax, 0x0c                       # the two clocks of processor time
    bt eax, edi
    jc 4f
    call .Lread
    ja 4f
    mov ecx, 0x21                       # CLOCK_REALTIME and its coarse form
    bt ecx, edi
    jnc 3f
    add rax, [r8 + 16]
3:  call .Lsplit
    mov [rsi], rax
    mov [rsi + 8], rdx
    xor eax, eax
    ret
4:  mov eax, 228
    syscall
    ret

.Lgettimeofday:
    test rdi, rdi
    jz 4f
    test rsi, rsi
    jnz 4f
    call .Lread
    ja 4f
    add rax, [r8 + 16]
    call .Lsplit
    mov [rdi], rax
    mov eax, edx
    xor edx, edx
    mov ecx, 1000
    div ecx
    mov [rdi + 8], rax
    xor eax, eax
    ret
4:  mov eax, 96
    syscall
    ret

.Ltime:
    call .Lread
    ja 4f
    add rax, [r8 + 16]
    call .Lsplit
    test rdi, rdi
    jz 2f
    mov [rdi], rax
2:  ret
4:  mov eax, 201
    syscall
    ret

# Each thread runs on the first processor.
.Lgetcpu:
    xor eax, eax
    test rdi, rdi
    jz 2f
    mov [rdi], eax
2:  test rsi, rsi
    jz 3f
    mov [rsi], eax
3:  ret

.org splitbrain_guest_code + 512
.popsection
