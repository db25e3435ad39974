// Becomes a command, and delays each sync of that command and its children by 1 ms: `slow_syncs COMMAND…`.
// A preloaded library would miss etcd, which calls the kernel directly. So this uses a seccomp filter.
#define _GNU_SOURCE
#include <err.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { DELAY_MICROS = 1000, CONCURRENT_SYNCS = 3 };

static int intercept_syncs(void) {
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};

    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter);
}

static void *delay_syncs(void *listener) {
    for (;;) {
        struct seccomp_notif call = {0};
        if (ioctl(*(int *)listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) continue;

        usleep(DELAY_MICROS);

        struct seccomp_notif_resp answer = {.id = call.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
        ioctl(*(int *)listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
    }
    return NULL;
}

int main(int count, char **arguments) {
    if (count < 2) errx(2, "usage: slow_syncs COMMAND…");

    int listener = intercept_syncs();
    if (listener < 0) err(1, "seccomp");

    struct pollfd end = {.fd = syscall(SYS_pidfd_open, getpid(), 0), .events = POLLIN};
    if (end.fd < 0) err(1, "pidfd_open");

    if (fork() != 0) {
        wait(NULL);
        execvp(arguments[1], arguments + 1);
        err(1, "%s", arguments[1]);
    }

    // The benchmark takes a host's only child for its node, so a grandchild does the delaying.
    if (fork() != 0) return 0;

    pthread_t thread;
    for (int number = 0; number < CONCURRENT_SYNCS; number++) pthread_create(&thread, NULL, delay_syncs, &listener);

    return poll(&end, 1, -1) < 0;
}
