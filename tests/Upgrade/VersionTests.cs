using System.Diagnostics;
using System.Text.Json;
using Praetor.Api;
using Praetor.Api.Cli.Commands;
using Praetor.Core;
using Praetor.Tests.Cli;
using Praetor.Tests.Executable;
using Praetor.Tests.Support;

namespace Praetor.Tests.Upgrade;

/// <summary>Releases can be told apart (cli 8.24).</summary>
public sealed class VersionTests
{
    private static readonly BuildStamp s_build = BuildStamp.Parse("1798230424:01234567");

    [Fact]
    public void The_commit_follows_the_lines_that_scripts_know()
    {
        string[] lines = VersionCommand.Pretty(s_build).Split('\n');

        Assert.Equal(["Consul v2.0.4", "Build Date 2026-12-25T20:27:04Z"], lines[..2]);
        Assert.Equal([$"Praetor v{ProductVersion.Own}", "Revision 01234567", "", ""], lines[3..]);
    }

    [Fact]
    public void Json_has_the_own_version_beside_the_level_of_the_api()
    {
        JsonElement shown = JsonSerializer.Deserialize<JsonElement>(VersionCommand.Json(s_build));

        string? Text(string name) => shown.GetProperty(name).GetString();
        Assert.Equal(("2.0.4", ProductVersion.Own, "01234567"), (Text("Version"), Text("PraetorVersion"), Text("Revision")));
    }

    [Theory]
    [InlineData("1798230424:")]
    [InlineData("noon:01234567")]
    [InlineData(null)]
    public void A_build_without_a_commit_says_so(string? stamp)
    {
        Assert.Equal(ProductVersion.Own, BuildStamp.Parse(stamp).Release);
        Assert.EndsWith("\nRevision unknown\n\n", VersionCommand.Pretty(BuildStamp.Parse(stamp)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_executable_has_the_stamp_of_its_build()
    {
        using Process process = Process.Start(new ProcessStartInfo(Repository.Program, "version") { RedirectStandardOutput = true })!;
        string shown = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);

        string commit = Path.Exists(Path.Combine(Repository.Top(), ".git")) ? "[0-9a-f]{8}(-dirty)?" : ".+";
        Assert.Matches($"\nBuild Date 2[^\n]+Z\n[^\n]+\nPraetor v{ProductVersion.Own}\nRevision {commit}\n", shown);
    }
}
