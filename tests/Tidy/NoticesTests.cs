using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>The notices that api/Packaging/Notices makes. tests/Release looks for them in each package.</summary>
public sealed partial class NoticesTests
{
    private static readonly string s_assets = Repository.PathOf(".artifacts/obj/Praetor.Api/project.assets.json");

    /// <summary>The script reads the restore. This test reads what the build has put beside the program.</summary>
    [Fact]
    public async Task Every_package_of_the_program_has_a_notice_and_the_text_of_its_licence()
    {
        string notices = await NoticesAsync();
        JsonNode build = JsonNode.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "praetor.deps.json")))!;
        string[] packages = [.. build["libraries"]!.AsObject().Where(static each => (string?)each.Value!["type"] == "package")
            .Select(static each => each.Key.Replace('/', ' '))];

        Assert.NotEmpty(packages);
        Assert.All(packages, package =>
        {
            Match notice = Regex.Match(notices, $@"^{Regex.Escape(package)}\n\nLicence: (\S+).*\n.+", RegexOptions.Multiline);
            Assert.True(notice.Success, $"{package} has no notice");
            Assert.Contains($"\nThe licence {notice.Groups[1].Value}\n", notices, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Every_embedded_schema_has_a_notice()
    {
        string notices = await NoticesAsync();
        string[] owners = [.. Repository.Files("*.proto", ["api/Grpc/Schema"])
            .Select(static path => ProtoOwner().Match(File.ReadAllText(path)).Groups[1].Value).Distinct()];

        Assert.NotEmpty(owners);
        Assert.All(owners, owner => Assert.Matches($@"(?im)^{owner} \w+\n\nLicence: ", notices));
    }

    [Theory]
    [InlineData("", "its nuspec names none")]
    [InlineData("""<license type="expression">GPL-3.0-only</license>""", "GPL-3.0-only")]
    public async Task A_package_without_a_known_licence_is_refused(string licence, string reason)
    {
        DirectoryInfo cache = Directory.CreateTempSubdirectory();
        try
        {
            string package = cache.CreateSubdirectory("stranger/1.0.0").FullName, assets = Path.Combine(cache.FullName, "assets.json");
            File.WriteAllText(Path.Combine(package, "stranger.nuspec"), $"<package><metadata>{licence}</metadata></package>");
            File.WriteAllText(assets, $$"""
                { "targets": { "net": { "Stranger/1.0.0": { "type": "package", "runtime": { "lib/Stranger.dll": {} } } } },
                  "project": { "frameworks": { "net": {} } }, "packageFolders": { "{{cache.FullName}}": {} } }
                """);

            (int status, string output, string error) = await RunAsync(assets);

            Assert.Equal((1, ""), (status, output));
            Assert.StartsWith($"Stranger 1.0.0 has no known licence: {reason}.", error, StringComparison.Ordinal);
        }
        finally
        {
            cache.Delete(recursive: true);
        }
    }

    private static async Task<string> NoticesAsync()
    {
        (int status, string output, string error) = await RunAsync(s_assets);
        Assert.True(status == 0, error);
        return output;
    }

    private static async Task<(int Status, string Output, string Error)> RunAsync(string assets)
    {
        string[] folders = Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator);
        Assert.SkipUnless(folders.Any(static folder => File.Exists(Path.Combine(folder, "python3"))), "needs python3");
        string[] arguments = [Repository.PathOf("api/Packaging/Notices/notices.py"), "text", assets];
        var start = new ProcessStartInfo("python3", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        using Process script = Process.Start(start)!;
        CancellationToken cancel = TestContext.Current.CancellationToken;
        string[] texts = await Task.WhenAll(script.StandardOutput.ReadToEndAsync(cancel), script.StandardError.ReadToEndAsync(cancel));
        await script.WaitForExitAsync(cancel);
        return (script.ExitCode, texts[0], texts[1]);
    }

    [GeneratedRegex(@"^package (\w+)", RegexOptions.Multiline)]
    private static partial Regex ProtoOwner();
}
