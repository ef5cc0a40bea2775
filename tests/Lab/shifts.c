// Shifts the wall clock and the monotonic clock of a process by the two numbers in the file LAB_CLOCK. For LD_PRELOAD.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

#define SECOND 1000000000L
// A timed wait wakes this often, so that it notices a step of its clock.
#define LOOK_NANOSECONDS (SECOND / 5)
// glibc keeps the clock of a condition variable in this bit.
#define COND_IS_MONOTONIC 2

struct shifts {
    int64_t wall_seconds;
    int64_t monotonic_seconds;
};

static const volatile struct shifts *shifts;
static typeof(clock_gettime) *real_gettime;
static typeof(clock_nanosleep) *real_nanosleep;
static typeof(pthread_cond_clockwait) *real_clockwait;

__attribute__((constructor)) static void load(void) {
    static const struct shifts none;
    real_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    real_nanosleep = dlsym(RTLD_NEXT, "clock_nanosleep");
    real_clockwait = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
    const char *path = getenv("LAB_CLOCK");
    if (!path) {
        shifts = &none;
        return;
    }
    int file = open(path, O_RDONLY);
    shifts = mmap(NULL, sizeof *shifts, PROT_READ, MAP_SHARED, file, 0);
    if (shifts == MAP_FAILED) abort();
    close(file);
}

static int64_t shift_of(clockid_t clock) {
    // The constructor of another library may ask before ours has run.
    if (!shifts) load();
    switch (clock) {
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
        return shifts->wall_seconds;
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_COARSE:
    case CLOCK_MONOTONIC_RAW:
    case CLOCK_BOOTTIME:
        return shifts->monotonic_seconds;
    default:
        return 0;
    }
}

// Converts a deadline of the process to the kernel's time.
static struct timespec unshifted(clockid_t clock, struct timespec due) {
    due.tv_sec -= shift_of(clock);
    if (due.tv_sec < 0) due.tv_sec = 0;
    return due;
}

static int is_before(struct timespec first, struct timespec second) {
    return first.tv_sec == second.tv_sec ? first.tv_nsec < second.tv_nsec : first.tv_sec < second.tv_sec;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int64_t shift = shift_of(clock);
    int result = real_gettime(clock, now);
    if (result == 0) now->tv_sec += shift;
    return result;
}

time_t time(time_t *copy) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (copy) *copy = now.tv_sec;
    return now.tv_sec;
}

int gettimeofday(struct timeval *result, void *zone) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    TIMESPEC_TO_TIMEVAL(result, &now);
    return 0;
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *due, struct timespec *left) {
    struct timespec end = unshifted(clock, *due);
    return real_nanosleep(clock, flags, flags & TIMER_ABSTIME ? &end : due, left);
}

int pthread_cond_clockwait(pthread_cond_t *cond, pthread_mutex_t *mutex, clockid_t clock, const struct timespec *due) {
    struct timespec end = unshifted(clock, *due);
    struct timespec look;
    real_gettime(clock, &look);
    look.tv_nsec += LOOK_NANOSECONDS;
    look.tv_sec += look.tv_nsec / SECOND;
    look.tv_nsec %= SECOND;
    if (is_before(end, look)) return real_clockwait(cond, mutex, clock, &end);
    // Reports a spurious wake-up, as POSIX allows. A loop here would lose a signal that comes between two waits.
    int result = real_clockwait(cond, mutex, clock, &look);
    return result == ETIMEDOUT ? 0 : result;
}

int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *due) {
    clockid_t clock = cond->__data.__wrefs & COND_IS_MONOTONIC ? CLOCK_MONOTONIC : CLOCK_REALTIME;
    return pthread_cond_clockwait(cond, mutex, clock, due);
}
