using System.Text.RegularExpressions;
using Praetor.Core;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>Rules about the tree itself: references between projects, places and lengths of files.</summary>
public partial class TreeTests
{
    private static IEnumerable<string> Sources(params string[] folders) => Repository.Files("*.cs", folders);

    /// <summary>New files belong in one of the rooms. Files that .gitignore names may lie at the top level.</summary>
    [Fact]
    public void The_top_level_contains_only_the_known_folders_and_files()
    {
        IEnumerable<string> entries = Directory.EnumerateFileSystemEntries(Repository.Top()).Select(path => Path.GetFileName(path))
            .Except(File.ReadAllLines(Path.Combine(Repository.Top(), ".gitignore")).Select(line => line.Trim('/')))
            .Where(name => !name.StartsWith('.'));
        string[] files = ["Directory.Build.props", "Directory.Packages.props", "Engine.sln", "LICENSE", "README.md", "global.json"];
        Assert.Equal(Repository.Rooms.Concat(files).Order(StringComparer.Ordinal), entries.Order(StringComparer.Ordinal));
    }

    private static string[] ProjectReferences(string project) =>
        [.. Reference().Matches(File.ReadAllText(Path.Combine(Repository.Top(), project)))
            .Select(match => Path.GetFileNameWithoutExtension(match.Groups[1].Value)).Order()];

    [Theory]
    [InlineData("engine/Core/Praetor.Core.csproj", "Praetor.Generators")]
    [InlineData("engine/Storage/Praetor.Storage.csproj", "Praetor.Core")]
    [InlineData("engine/Runtime/Praetor.Runtime.csproj", "Praetor.Core Praetor.Generators")]
    [InlineData("transport/Praetor.Transport.csproj", "Praetor.Core Praetor.Generators")]
    [InlineData("api/Praetor.Api.csproj", "Praetor.Core Praetor.Generators Praetor.Runtime Praetor.Storage Praetor.Transport")]
    [InlineData("tests/Engine/Praetor.Engine.Tests.csproj",
        "Praetor.Core Praetor.Generators Praetor.Runtime Praetor.Storage Praetor.Transport")]
    [InlineData("tests/Api/Praetor.Api.Tests.csproj", "Praetor.Load Praetor.Manual Praetor.Tests.Hosted")]
    [InlineData("tests/Executable/Praetor.Executable.Tests.csproj", "Praetor.Load Praetor.Tests.Hosted")]
    public void Project_references_point_one_way(string project, string expected) =>
        Assert.Equal(expected, string.Join(' ', ProjectReferences(project)));

    /// <summary>Returns the projects that one refers to: by itself, in a file that it imports, or through other projects.</summary>
    private static IEnumerable<string> ProjectsBehind(string project)
    {
        string PathIn(Match match) => Path.GetFullPath(match.Groups[1].Value, Path.GetDirectoryName(project)!);

        IEnumerable<string> files = Import().Matches(File.ReadAllText(project)).Select(PathIn).Append(project);
        string[] direct = [.. files.SelectMany(static file => Reference().Matches(File.ReadAllText(file))).Select(PathIn)];
        return direct.Concat(direct.SelectMany(ProjectsBehind));
    }

    /// <summary>The program takes minutes to compile, and a change of the engine should not wait for it.</summary>
    [Theory]
    [InlineData("tests/Engine/Praetor.Engine.Tests.csproj", false)]
    [InlineData("tests/Executable/Praetor.Executable.Tests.csproj", true)]
    public void The_tests_of_the_engine_build_without_the_program_and_others_with_it(string project, bool needsProgram) =>
        Assert.Equal(needsProgram, ProjectsBehind(Repository.PathOf(project)).Contains(Repository.PathOf("api/Praetor.Api.csproj")));

    [Fact]
    public void Only_the_check_runners_and_outbound_calls_of_the_runtime_use_sockets()
    {
        string[] offenders = [.. Sources("engine/Runtime")
            .Where(path => !path.Contains("/Agent/Checks/", StringComparison.Ordinal))
            .Where(path => !path.Contains("/Outbound/", StringComparison.Ordinal))
            .Where(path => File.ReadAllText(path).Contains("System.Net.Sockets", StringComparison.Ordinal))];
        Assert.Empty(offenders);
    }

    /// <summary>Endpoints see a request through ApiRequest alone: what carries the bytes stays replaceable, and no handler finds a way around the rules of its route.</summary>
    [Fact]
    public void Endpoints_do_not_depend_on_the_web_server()
    {
        string[] offenders = [.. Sources("api/Http")
            .Where(path => !Path.GetFileName(path).StartsWith("Http2", StringComparison.Ordinal))
            .Where(path => File.ReadAllText(path).Contains("Microsoft.AspNetCore", StringComparison.Ordinal))];
        Assert.Empty(offenders);
    }

    /// <summary>The default policy fetches the URLs in a peer's certificate. The listed files leave TLS, or its policy, to another class.</summary>
    [Fact]
    public void Tls_clients_take_their_policy_from_OfflineTrust()
    {
        IEnumerable<string> others =
            from path in Sources("api", "engine", "transport")
            let text = File.ReadAllText(path)
            where text.Contains("new X509ChainPolicy", StringComparison.Ordinal) || (TlsClient().IsMatch(text) && !text.Contains("OfflineTrust.", StringComparison.Ordinal))
            select Path.GetFileNameWithoutExtension(path);
        Assert.Equal(["ClientTls", "OfflineTrust"], others.Order(StringComparer.Ordinal));
    }

    /// <summary>The defaults of .NET follow redirects, use any proxy and fetch the URLs in certificates.</summary>
    [Fact]
    public void Only_HttpClientFactory_sets_up_http_clients() => Assert.Equal(
        ["HttpClientFactory"],
        Sources("api", "engine", "transport").Where(static path => HttpClientSetUp().IsMatch(File.ReadAllText(path)))
            .Select(static path => Path.GetFileNameWithoutExtension(path)));

    /// <summary>
    /// The wall clock can be set, so a duration takes a timestamp or a <c>Moment</c>. The listed files calculate with a time that is
    /// stored, shown, or comes from another machine.
    /// </summary>
    [Fact]
    public void No_duration_is_measured_on_the_wall_clock()
    {
        string[] allowed =
        [
            "AuthorityDuty", "BackupSchedule", "CallFormat", "CertificateExpiry", "Cluster", "HostEndpoints", "LeafGauges", "LocalAgent",
            "LocalRegistry", "MetricStore", "MoveLeader", "RotatingFile", "ServerAgeFile", "ServerBackups", "ArchiveJobs",
        ];
        Assert.Empty(Sources("api", "engine", "transport").Where(static path => WallClockSum().IsMatch(File.ReadAllText(path)))
            .Select(static path => Path.GetFileNameWithoutExtension(path)).Except(allowed));
    }

    /// <summary>A size that follows the host belongs in <c>HostShape</c>. The other listed files show a figure, or pass it on.</summary>
    [Theory]
    [InlineData("ProcessorCount", "HostShape")]
    [InlineData("TotalAvailableMemoryBytes", "HostShape")]
    [InlineData("HostShape.Current.Cores", "SelfStats")]
    [InlineData("HostShape.Current.MemoryBytes", "AgentStores DoctorGauges ProcessHeap")]
    public void Only_HostShape_derives_sizes_from_the_host(string figure, string readers) => Assert.Equal(
        readers.Split(' '),
        Sources("api", "engine", "transport").Where(path => File.ReadAllText(path).Contains(figure, StringComparison.Ordinal))
            .Select(static path => Path.GetFileNameWithoutExtension(path)).Order(StringComparer.Ordinal));

    /// <summary>A test without one of these marks would never run with more than the few seeds of the first tier.</summary>
    [Fact]
    public void Tests_that_take_their_number_of_seeds_from_the_run_are_in_the_second_tier() => Assert.Empty(
        from path in Sources("tests/Engine", "tests/Api", "tests/Shared", "tests/Hosted")
        let text = File.ReadAllText(path)
        where text.Contains("Setting(\"PRAETOR_SIM_SEEDS\"", StringComparison.Ordinal)
        where !text.Contains("\n[Seeded]", StringComparison.Ordinal) && !text.Contains("\n[Slow]", StringComparison.Ordinal)
        select path);

    [Fact]
    public void Every_room_has_a_readme()
    {
        string[] without = [.. new[] { "engine/Core/Codec", "engine/Core/Consensus", "engine/Core/Filtering", "engine/Core/Mvcc", "engine/Core/Ports", "engine/Core/State",
            "engine/Storage", "engine/Runtime", "engine/Runtime/Agent", "transport", "api/Http", "api/Dns", "api/Cli", "api/Config",
            "api/AuthMethods", "api/Jwt", "api/Integrations/CloudCredentials", "api/Integrations/CloudJoin", "bench", "load", "tests" }
            .Where(room => !File.Exists(Path.Combine(Repository.Top(), room, "README.md")))];
        Assert.Empty(without);
    }

    [Fact]
    public void No_source_file_is_too_long()
    {
        string[] longer = [.. Sources(Repository.Rooms).Where(path => File.ReadLines(path).Count() > 500)];
        Assert.Empty(longer);
    }

    /// <summary>A type in more files has several purposes. The two protocols are exceptions: one state machine each, with a file for each of its roles.</summary>
    [Fact]
    public void No_type_has_more_than_three_partial_files()
    {
        string[] larger = [.. Sources("api", "engine", "transport")
            .SelectMany(static path => PartialType().Matches(File.ReadAllText(path)).Select(type => (Folder: Path.GetDirectoryName(path), Type: type.Groups[1].Value, File: path)).Distinct())
            .GroupBy(static part => (part.Folder, part.Type), static part => part.Type)
            .Where(static parts => parts.Count() > 3 && parts.Key.Type is not ("Raft" or "GossipPool"))
            .Select(static parts => $"{parts.Key.Folder}: {parts.Key.Type}")];
        Assert.Empty(larger);
    }

    [Fact]
    public void Sources_are_ascii()
    {
        string[] others = [.. Sources(Repository.Rooms).Where(path => File.ReadAllText(path).Any(c => c > 127))];
        Assert.Empty(others);
    }

    /// <summary>The build enforces the other rules of .editorconfig. <c>dotnet format style</c> mends this one.</summary>
    [Fact]
    public void Usings_are_sorted_with_System_first()
    {
        static bool IsSorted(string[] names) => names.SequenceEqual(names
            .OrderBy(name => name.Split('.')[0] != "System")
            .ThenBy(name => name.Replace('.', ' '), StringComparer.OrdinalIgnoreCase));

        string[] unsorted = [.. Sources(Repository.Rooms)
            .Where(path => !IsSorted([.. Using().Matches(File.ReadAllText(path)).Select(match => match.Groups[1].Value)]))];
        Assert.Empty(unsorted);
    }

    [Fact]
    public void Namespaces_follow_the_folders()
    {
        var roots = new Dictionary<string, string>
        {
            ["engine/Core"] = "Praetor.Core",
            ["engine/Generators"] = "Praetor.Generators",
            ["engine/Storage"] = "Praetor.Storage",
            ["engine/Runtime"] = "Praetor.Runtime",
            ["transport"] = "Praetor.Transport",
            ["api"] = "Praetor.Api",
            ["load"] = "Praetor.Load",
            ["bench"] = "Praetor.Bench",
            ["tests"] = "Praetor.Tests",
        };
        var wrong = new List<string>();
        foreach ((string folder, string root) in roots)
        {
            foreach (string path in Sources(folder))
            {
                string inside = Path.GetRelativePath(Repository.PathOf(folder), Path.GetDirectoryName(path)!).Replace('/', '.');
                string expected = inside == "." ? root : $"{root}.{inside}";
                // The tests of a room have one namespace, in whichever project they are.
                expected = Regex.Replace(expected, @"^Praetor\.Tests\.(Engine|Api|Shared|Hosted)\b", "Praetor.Tests");
                Match stated = Namespace().Match(File.ReadAllText(path));
                if (stated.Success && stated.Groups[1].Value != expected)
                    wrong.Add($"{path}: {stated.Groups[1].Value}, not {expected}");
            }
        }

        Assert.Empty(wrong);
    }

    [GeneratedRegex(@"UtcNow\(\) [+-] | - [\w.]+UtcNow\(\)|private (readonly )?DateTimeOffset\?? _")]
    private static partial Regex WallClockSum();

    [GeneratedRegex(@"new (SslClientAuthenticationOptions|X509Chain\b)")]
    private static partial Regex TlsClient();

    [GeneratedRegex(@"\b(SocketsHttpHandler|HttpClientHandler|AllowAutoRedirect|UseProxy|UseCookies)\b|new Http(Client|MessageInvoker)\b"
        + @"|(?<!Lazy<)\bHttp(Client|MessageInvoker)\b[^;=\n]*=>?\s*new\(")]
    private static partial Regex HttpClientSetUp();

    [GeneratedRegex("<ProjectReference Include=\"([^\"]+)\"")]
    private static partial Regex Reference();

    [GeneratedRegex("<Import Project=\"([^\"]+)\"")]
    private static partial Regex Import();

    [GeneratedRegex(@"^[\w ]*\bpartial (?:(?:class|record|struct|interface) )+(\w+)", RegexOptions.Multiline)]
    private static partial Regex PartialType();

    [GeneratedRegex(@"^using ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Using();

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Namespace();
}
