using System.Text.RegularExpressions;
using Praetor.Api.Cli;
using Praetor.Api.Hosting.Shortages;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Cli;

/// <summary>Which limit a lack of threads or memory names, and which commands give way to an agent.</summary>
public sealed class ShortageTests : IDisposable
{
    private readonly TemporaryDirectory _root = new();

    private ProcessLimits Limits => new(_root.Path);

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData("0::/", "")]
    [InlineData("0::/system.slice/consul.service", "system.slice/consul.service/")]
    [InlineData("0::/system.slice/consul.service", "system.slice/")]
    [InlineData("5:pids:/docker/1", "pids/")]
    [InlineData("5:pids:/docker/1", "pids/docker/1/")]
    public void A_refused_thread_names_the_limit_of_the_full_cgroup(string group, string folder)
    {
        Write("proc/self/cgroup", group);
        Write($"sys/fs/cgroup/{folder}pids.max", "16");
        Write($"sys/fs/cgroup/{folder}pids.current", "16");

        Assert.Contains("limit of 16 threads and processes (pids.max)", Shortage.OfThreads(Limits), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("300", "limit of 300 threads and processes (RLIMIT_NPROC)")]
    [InlineData("63000", "the system refuses it")]
    [InlineData("unlimited", "the system refuses it")]
    public void A_limit_that_has_room_is_not_blamed(string ofUser, string expected)
    {
        Write("proc/self/cgroup", "0::/");
        Write("sys/fs/cgroup/pids.max", "100");
        Write("sys/fs/cgroup/pids.current", "12");
        Write("proc/self/limits", $"Max processes             {ofUser}                  70000                processes");
        Write("proc/loadavg", "0.10 0.20 0.30 2/450 9999");

        Assert.Contains(expected, Shortage.OfThreads(Limits), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0::/", "memory.max", "67108864", null, "48 MiB, under the cgroup's limit of 64 MiB")]
    [InlineData("4:memory:/docker/1", "memory/memory.limit_in_bytes", "67108864", null, "the cgroup's limit of 64 MiB")]
    [InlineData("0::/", "memory.max", "67108864", "3000000", "48 MiB, as DOTNET_GCHeapHardLimit says")]
    [InlineData("0::/", "memory.max", "max", null, "the memory of the host")]
    [InlineData("4:memory:/", "memory/memory.limit_in_bytes", "9223372036854771712", null, "the memory of the host")]
    public void A_full_heap_names_where_its_limit_comes_from(string group, string file, string text, string? setting, string expected)
    {
        Write("proc/self/cgroup", group);
        Write($"sys/fs/cgroup/{file}", text);

        Assert.Contains(expected, Shortage.OfMemory(Limits, 48 << 20, setting), StringComparison.Ordinal);
    }

    [Fact]
    public void A_lack_of_memory_is_found_among_the_causes() =>
        Assert.Equal(ShortageKind.Memory, Shortage.KindOf(new IOException("load", new InsufficientMemoryException())));

    [Fact]
    public void A_locked_file_is_no_shortage_though_it_has_the_error_of_a_refused_thread()
    {
        string path = Path.Join(_root.Path, "lock");
        using FileStream held = File.Create(path);

        Assert.Null(Shortage.KindOf(Assert.Throws<IOException>(() => File.OpenWrite(path))));
    }

    [Fact]
    public void Each_name_that_keeps_its_score_is_a_command()
    {
        MatchCollection listed = Regex.Matches(File.ReadAllText(Repository.PathOf("api/Cli/short_commands.c")), "{\"(.+?)\"}");

        Assert.NotEmpty(listed);
        Assert.All(listed, static each => Assert.NotNull(ConsulCommands.Tree().Find(each.Groups[1].Value.Replace("\", \"", " "))));
    }

    private void Write(string path, string line)
    {
        string file = Path.Join(_root.Path, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, line + "\n");
    }
}
