/*
 * Asks Linux to kill a short command first if memory runs out. Such a one often runs in the container of an agent, as its health check,
 * and the kernel would take the larger process.
 * This is C because it must precede the runtime. By the time of Main, the native binary has unpacked nearly all the memory that a command
 * takes, and the kernel may have killed the agent for it.
 * The linker's driver compiles this file for each target, so it needs no headers.
 */
int open(const char *path, int flags, ...);
long read(int descriptor, void *bytes, unsigned long count);
long write(int descriptor, const void *bytes, unsigned long count);
int close(int descriptor);
int madvise(void *start, unsigned long count, int advice);
int snprintf(char *text, unsigned long room, const char *format, ...);
int strcmp(const char *one, const char *other);
unsigned long strcspn(const char *text, const char *ends);
unsigned long strlen(const char *text);
char *strstr(const char *text, const char *part);
long atol(const char *text);

/* The linker sets these around the part of the binary that is mapped from its file. */
extern char __executable_start[], _edata[];

enum { FOR_READING = 0, FOR_WRITING = 1, POPULATE_READ = 22, TEXT_BYTES = 4096 };

/* Twice the limit below which a server with a full heap leaves too little room for the start of a command. */
static const long small_limit = 256L << 20;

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

/* Leaves the text empty if the file cannot be read. */
static void read_text(const char *path, char text[TEXT_BYTES])
{
    int file = open(path, FOR_READING);
    long count = file < 0 ? 0 : read(file, text, TEXT_BYTES - 1);
    text[count > 0 ? count : 0] = 0;
    if (file >= 0)
        close(file);
}

/* Reads the limits of this process's group and of all above it, in one version of cgroups. The marker precedes the group. */
static int has_small_limit(const char *groups, const char *marker, const char *top, const char *name)
{
    const char *group = strstr(groups, marker);
    if (!group)
        return 0;
    group += strlen(marker);
    for (int length = (int)strcspn(group, "\n"); length >= 0; length--) {
        if (group[length] != '/' && group[length] != '\n')
            continue;
        char path[TEXT_BYTES], limit[TEXT_BYTES];
        snprintf(path, sizeof path, "%s%.*s/%s", top, length, group, name);
        read_text(path, limit);
        if (atol(limit) > 0 && atol(limit) <= small_limit)
            return 1;
    }

    return 0;
}

/*
 * The kernel also counts the pages of the binary that a process has mapped. An agent has nearly all, which outweighs the highest score in
 * a small container. So the command maps them, too. They are shared, but that takes time, which is why larger limits are spared.
 */
static void weigh_as_much_as_an_agent(void)
{
    char groups[TEXT_BYTES];
    read_text("/proc/self/cgroup", groups);
    if (has_small_limit(groups, ":memory:", "/sys/fs/cgroup/memory", "memory.limit_in_bytes")
        || has_small_limit(groups, "0::", "/sys/fs/cgroup", "memory.max"))
        madvise(__executable_start, (unsigned long)_edata - (unsigned long)__executable_start, POPULATE_READ);
}

/* glibc passes the arguments of main to constructors. */
__attribute__((constructor)) static void give_way(int count, char **words)
{
    int file = is_short(count, words) ? open("/proc/self/oom_score_adj", FOR_WRITING) : -1;
    if (file < 0)
        return;
    write(file, "1000", 4);
    close(file);
    weigh_as_much_as_an_agent();
}
