/*
 * A library for LD_PRELOAD that records the calls on the files below FAILING_DISK_DATA, and fails chosen ones with EIO.
 *
 * A call is described as "CALL KIND after CALL KIND ", where the second part is the previous call of its thread. The kind of a file is its
 * relative path with a star for each index, hash and final number. A call fails while its description begins with the content of the file
 * FAILING_DISK_RULE. The rule "chmod " refuses every change of a mode with EPERM, as some volumes do; these calls are not recorded.
 * Each call adds a line to the file FAILING_DISK_TRACE: thread, "ok" or "failed", path and description, separated by tabs.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <ctype.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

enum { TEXT = 256, LONG_NUMBER = 16 };

static __thread char previous[TEXT];

static void kind_of(const char *path, char *kind)
{
    for (char *end = kind + TEXT / 2; *path && kind < end;) {
        size_t digits = strspn(path, "0123456789abcdef");
        if (digits >= LONG_NUMBER || (isdigit(*path) && !path[digits])) {
            *kind++ = '*';
            path += digits;
        } else {
            *kind++ = *path++;
        }
    }
    *kind = 0;
}

static int is_ruled(const char *description)
{
    char rule[2 * TEXT];
    int file = open(getenv("FAILING_DISK_RULE"), O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return 0;
    ssize_t length = REAL(read)(file, rule, sizeof rule);
    close(file);
    return length > 0 && strncmp(description, rule, length) == 0;
}

static void trace(int failed, const char *path, const char *description)
{
    char line[PATH_MAX + 4 * TEXT];
    int length = snprintf(line, sizeof line, "%ld\t%s\t%s\t%s\n", syscall(SYS_gettid), failed ? "failed" : "ok", path, description);
    int file = open(getenv("FAILING_DISK_TRACE"), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0 || REAL(write)(file, line, length) != length)
        abort();
    close(file);
}

static int fails(const char *call, const char *path)
{
    const char *data = getenv("FAILING_DISK_DATA");
    size_t length = data ? strlen(data) : 0;
    if (length == 0 || strncmp(path, data, length) != 0 || (path[length] && path[length] != '/'))
        return 0;
    char kind[TEXT / 2 + 1], description[3 * TEXT];
    kind_of(path[length] ? path + length + 1 : ".", kind);
    snprintf(description, sizeof description, "%s %s after %s ", call, kind, previous);
    snprintf(previous, sizeof previous, "%s %s", call, kind);
    int failed = is_ruled(description);
    trace(failed, path, description);
    if (failed)
        errno = EIO;
    return failed;
}

static int fails_on(const char *call, int file)
{
    char link[TEXT], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 1) < 0)
        return 0;
    char *deleted = strstr(path, " (deleted)");
    if (deleted)
        *deleted = 0;
    return fails(call, path);
}

static int refuses_modes(void)
{
    int refuses = is_ruled("chmod ");
    if (refuses)
        errno = EPERM;
    return refuses;
}

int chmod(const char *path, mode_t mode) { return refuses_modes() ? -1 : REAL(chmod)(path, mode); }
int fchmod(int f, mode_t mode) { return refuses_modes() ? -1 : REAL(fchmod)(f, mode); }
ssize_t read(int f, void *to, size_t n) { return fails_on("read", f) ? -1 : REAL(read)(f, to, n); }
ssize_t pread(int f, void *to, size_t n, off_t at) { return fails_on("read", f) ? -1 : REAL(pread)(f, to, n, at); }
ssize_t write(int f, const void *from, size_t n) { return fails_on("write", f) ? -1 : REAL(write)(f, from, n); }
ssize_t pwrite(int f, const void *from, size_t n, off_t at) { return fails_on("write", f) ? -1 : REAL(pwrite)(f, from, n, at); }
int fsync(int f) { return fails_on("sync", f) ? -1 : REAL(fsync)(f); }
int fdatasync(int f) { return fails_on("sync", f) ? -1 : REAL(fdatasync)(f); }
int rename(const char *from, const char *to) { return fails("rename", to) ? -1 : REAL(rename)(from, to); }
int unlink(const char *path) { return access(path, F_OK) == 0 && fails("unlink", path) ? -1 : REAL(unlink)(path); }
int mkdir(const char *path, mode_t mode) { return access(path, F_OK) != 0 && fails("mkdir", path) ? -1 : REAL(mkdir)(path, mode); }

#ifdef __GLIBC__
ssize_t pread64(int f, void *to, size_t n, off64_t at) { return pread(f, to, n, at); }
ssize_t pwrite64(int f, const void *from, size_t n, off64_t at) { return pwrite(f, from, n, at); }
#endif

/* .NET looks up a program's own imports in libc itself, past a preloaded library. This library gives its functions first, then libc's. */
void *dlopen(const char *name, int flags)
{
    Dl_info self;
    if (name && (strcmp(name, "libc") == 0 || strncmp(name, "libc.so", strlen("libc.so")) == 0) && dladdr((void *)fails, &self))
        name = self.dli_fname;
    return REAL(dlopen)(name, flags);
}
