/*
 * Asks Linux to kill a short command first if memory runs out. Such a one often runs in the container of an agent, as its health check,
 * and the kernel would take the larger process.
 * This is C because it must precede the runtime. By the time of Main, the native binary has unpacked nearly all the memory that a command
 * takes, and the kernel may have killed the agent for it.
 * The linker's driver compiles this file for each target, so it needs no headers.
 */
int open(const char *path, int flags, ...);
long write(int descriptor, const void *bytes, unsigned long count);
int close(int descriptor);
int strcmp(const char *one, const char *other);

/* These keep their score. They serve, run programs that would inherit it, or change a cluster in many steps. */
static const char *const others[][2] = {
    {"agent"}, {"catalog", "sync"}, {"connect", "envoy"}, {"connect", "proxy"}, {"connect", "redirect-traffic"}, {"evict"}, {"exec"},
    {"init"}, {"lock"}, {"migrate"}, {"move"}, {"rotate"}, {"snapshot", "agent"}, {"watch"},
};

static int is_short(int count, char **words)
{
    /* Envoy's arguments and those of the agent's own helper processes begin with a dash. */
    if (count < 2 || words[1][0] < 'a' || words[1][0] > 'z')
        return 0;
    for (unsigned at = 0; at < sizeof others / sizeof others[0]; at++) {
        const char *second = others[at][1];
        if (strcmp(words[1], others[at][0]) == 0 && (!second || (count > 2 && strcmp(words[2], second) == 0)))
            return 0;
    }

    return 1;
}

/* glibc passes the arguments of main to constructors. */
__attribute__((constructor)) static void give_way(int count, char **words)
{
    const int for_writing = 1;
    int file = is_short(count, words) ? open("/proc/self/oom_score_adj", for_writing) : -1;
    if (file < 0)
        return;
    write(file, "1000", 4);
    close(file);
}
