// Delays fsync and fdatasync with seccomp notifications, and also the reads and writes of a server's scratch file, which is never synced.
// The driver loads this library, so its threads need no process of their own.
#define _GNU_SOURCE
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define LOOK_MICROSECONDS 5000

// disks.py writes the first field, and reads the second.
struct syncs {
    _Atomic double delay_seconds;
    _Atomic int waiting;
    int listener;
};

struct call {
    struct syncs *syncs;
    __u64 id;
};

static double now_seconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

static void start_thread(void *(*work)(void *), void *argument) {
    pthread_t thread;
    if (pthread_create(&thread, NULL, work, argument) != 0) abort();
    pthread_detach(thread);
}

static void release(struct syncs *syncs, __u64 id) {
    struct seccomp_notif_resp response = {.id = id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
    ioctl(syncs->listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
}

static int is_caller_alive(struct call *call) {
    return ioctl(call->syncs->listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &call->id) == 0;
}

static int is_delayed(const struct seccomp_notif *notice) {
    if (notice->data.nr == SYS_fsync || notice->data.nr == SYS_fdatasync) return 1;
    char link[64], path[PATH_MAX] = {0};
    snprintf(link, sizeof link, "/proc/%u/fd/%d", notice->pid, (int)notice->data.args[0]);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/heap/records.") != NULL;
}

// Holds one call. It reads the delay again and again, because the fault may end meanwhile.
static void *hold(void *argument) {
    struct call *call = argument;
    struct syncs *syncs = call->syncs;
    double begun = now_seconds();
    syncs->waiting++;
    while (now_seconds() - begun < syncs->delay_seconds && is_caller_alive(call)) usleep(LOOK_MICROSECONDS);
    syncs->waiting--;
    release(syncs, call->id);
    free(call);
    return NULL;
}

// Receives calls until no thread has the filter. Each delayed call gets a thread, so that none waits for another.
static void *serve(void *argument) {
    struct syncs *syncs = argument;
    struct pollfd listener = {.fd = syncs->listener, .events = POLLIN};
    while (!(listener.revents & POLLHUP)) {
        struct seccomp_notif notice = {0};
        if (poll(&listener, 1, -1) < 1 || !(listener.revents & POLLIN)) continue;
        if (ioctl(syncs->listener, SECCOMP_IOCTL_NOTIF_RECV, &notice) != 0) continue;
        if (syncs->delay_seconds == 0 || !is_delayed(&notice)) {
            release(syncs, notice.id);
            continue;
        }
        struct call *call = malloc(sizeof *call);
        *call = (struct call){syncs, notice.id};
        start_thread(hold, call);
    }
    return NULL;
}

// Gives the filter to the calling thread and to all that it starts. Returns NULL and sets errno if the kernel refuses.
struct syncs *intercept_syncs(void) {
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_pread64, 4, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_pwrite64, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_fsync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_fdatasync, 1, 0),
        BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET, SECCOMP_RET_USER_NOTIF),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    // Only a fatal signal ends the wait of a held call, so the program sees no EINTR.
    int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter);
    if (listener < 0) return NULL;
    struct syncs *syncs = calloc(1, sizeof *syncs);
    syncs->listener = listener;
    start_thread(serve, syncs);
    return syncs;
}
