using System.Diagnostics;
using System.Runtime.CompilerServices;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Executable.Disk;

/// <summary>One call that a process made on a file.</summary>
/// <param name="Thread">Id of its thread.</param>
/// <param name="HasFailed">True if the disk failed it.</param>
/// <param name="Path">The file; for a rename, its new name.</param>
/// <param name="Name">read, write, sync, rename, unlink or mkdir.</param>
/// <param name="Kind">The relative path, with a star for each index and hash.</param>
internal sealed record DiskCall(string Thread, bool HasFailed, string Path, string Name, string Kind)
{
    public string Sort => $"{Name} {Kind}";
}

/// <summary>A directory in which chosen calls of other processes fail with EIO. They must preload <c>failing_disk.c</c>.</summary>
internal sealed class FailingDisk : IDisposable
{
    private readonly TemporaryDirectory _home = new();

    private FailingDisk() => Directory.CreateDirectory(Path);

    /// <summary>The directory.</summary>
    public string Path => FileOf("data");

    /// <summary>The variables that put a process on this disk.</summary>
    public (string Name, string Value)[] Environment =>
    [
        ("LD_PRELOAD", FileOf("failing_disk.so")),
        ("FAILING_DISK_DATA", Path),
        ("FAILING_DISK_RULE", FileOf("rule")),
        ("FAILING_DISK_TRACE", FileOf("trace")),
    ];

    /// <summary>Compiles the library. Skips the test on a machine that cannot use it.</summary>
    public static async Task<FailingDisk> CreateAsync()
    {
        string[] programs = (System.Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        Assert.SkipUnless(OperatingSystem.IsLinux() && programs.Any(static each => File.Exists($"{each}/cc")), "needs Linux and cc");
        var disk = new FailingDisk();
        await File.WriteAllTextAsync(disk.FileOf("trace"), "");
        (int code, string errors) = await RunAsync("cc", ["-shared", "-fPIC", "-o", disk.FileOf("failing_disk.so"), Source(), "-ldl"], []);
        Assert.True(code == 0, errors);
        return disk;
    }

    /// <summary>Runs a program to its end.</summary>
    public static async Task<(int Code, string Errors)> RunAsync(string program, string[] arguments, (string, string)[] environment)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach ((string name, string value) in environment)
            start.Environment[name] = value;
        using Process process = Process.Start(start)!;
        string[] output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, output[1]);
    }

    /// <summary>From now on, fails every call that is "CALL KIND", or "CALL KIND after CALL KIND".</summary>
    public void Fail(string rule)
    {
        File.WriteAllText(FileOf("rule.new"), rule + " ");
        File.Move(FileOf("rule.new"), FileOf("rule"), overwrite: true);
    }

    public void Heal() => File.Delete(FileOf("rule"));

    /// <summary>All calls so far. A line that is being written is left out.</summary>
    public DiskCall[] Calls() => [.. File.ReadAllText(FileOf("trace")).Split('\n')[..^1]
        .Select(static line => line.Split('\t'))
        .Select(static parts => new DiskCall(parts[0], parts[1] == "failed", parts[2], parts[3].Split(' ')[0], parts[3].Split(' ')[1]))];

    public void Dispose() => _home.Dispose();

    private static string Source([CallerFilePath] string here = "") =>
        System.IO.Path.Join(System.IO.Path.GetDirectoryName(here), "failing_disk.c");

    private string FileOf(string name) => System.IO.Path.Join(_home.Path, name);
}
