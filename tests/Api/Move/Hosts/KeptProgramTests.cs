using System.Diagnostics;
using Praetor.Api.Cli.Agent;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Runtime.Processes;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Move.Hosts;

public sealed class KeptProgramTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    private string Program => Path.Join(_files.Path, "consul");

    private string Folder => Path.Join(_files.Path, "validate");

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("echo Consul v1.13.2+ent", "1.13.2")]
    [InlineData("exit 1", null)]
    public async Task The_version_is_what_the_program_prints(string script, string? version) =>
        Assert.Equal(version, (await Kept(script).VersionAsync(TimeProvider.System))?.ToString());

    [Theory]
    [InlineData("shift; cat \"$@\"; exit 1", """exit code 1: {"server":true}a = 1""")]
    [InlineData("exit 0", null)]
    [InlineData("echo config: Open failed on -data-dir=old.; exit 1", null)]
    public async Task Flags_are_validated_as_files_that_do_not_stay(string script, string? refusal)
    {
        Assert.Equal(refusal, await Kept(script).ValidateAsync(Folder, TestContext.Current.CancellationToken));
        Assert.False(Directory.Exists(Folder));
    }

    [Fact]
    public async Task A_program_that_is_gone_cannot_start()
    {
        KeptProgram kept = Kept("");
        File.Delete(Program);

        await Assert.ThrowsAsync<ChildStartException>(() => kept.ValidateAsync(Folder, TestContext.Current.CancellationToken));
    }

    /// <summary>A child writes it: a fork of another thread could keep the file open, and so from being run.</summary>
    private KeptProgram Kept(string script)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Linux only");
        using var writer = Process.Start("sh", ["-c", "printf '#!/bin/sh\\n%s\\n' \"$1\" >$0; chmod +x $0", Program, script]);
        writer.WaitForExit();
        var flags = ConfigValue.OfMembers([new("server", ConfigValue.Of(true))]);
        return new KeptProgram(Program, new ConfigInput { Flags = flags, Fragments = ["a = 1"] });
    }
}
