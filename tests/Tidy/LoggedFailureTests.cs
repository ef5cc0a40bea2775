using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Praetor.Core.Doctor;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>No lasting failure is known only to the log: a list says for each warning and error who else tells of it.</summary>
public partial class LoggedFailureTests
{
    private const string List = "tests/Tidy/logged-failures.txt";

    /// <summary>It takes any text, so each of its callers counts.</summary>
    private const string AnyText = "HostLog.ConfigWarning";

    private const BindingFlags Methods = BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly string[] s_assemblies = ["Praetor.Core", "Praetor.Storage", "Praetor.Runtime", "Praetor.Transport"];

    private static readonly Lazy<Dictionary<string, string>> s_sources =
        new(static () => Repository.Files("*.cs", ["api", "engine", "transport"]).ToDictionary(static path => path, File.ReadAllText));

    private static string[] Lines => File.ReadAllLines(Repository.PathOf(List));

    private static IEnumerable<string> Listed =>
        Lines.Where(static line => line.StartsWith(' ')).SelectMany(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    private static IEnumerable<Match> Headings =>
        Lines.Where(static line => line is [not (' ' or '#'), ..]).Select(line => Heading().Match(line));

    [Fact]
    public void Each_logged_warning_and_error_is_classified()
    {
        string[] missing = [.. Logged().Except(Listed)];
        Assert.True(missing.Length == 0,
            $"If the cause of these can last, report it with a DutyState. Then add them to {List}:\n{string.Join('\n', missing)}");
    }

    [Fact]
    public void The_list_has_only_what_is_logged_and_nothing_twice()
    {
        Assert.Empty(Listed.Except(Logged()));
        Assert.Distinct(Listed);
    }

    [Fact]
    public void Each_heading_has_a_kind_and_a_reason() => Assert.All(Headings, static heading => Assert.True(heading.Success));

    [Fact]
    public void Each_named_topic_exists() => Assert.Empty(NamesOf("finding").Except(Topics.All));

    [Fact]
    public void Each_named_duty_is_in_the_code_and_in_the_manual()
    {
        string manual = File.ReadAllText(Repository.PathOf("api/Manual/findings.md"));
        Assert.All(NamesOf("duty"), duty =>
        {
            Assert.True(FilesWith($"\"{duty}\"").Any(), $"No source has the duty {duty}");
            Assert.Contains($"`{duty}`", manual, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void No_warning_or_error_is_logged_without_a_declared_method() =>
        Assert.Empty(s_sources.Value.Where(static source => Undeclared().IsMatch(source.Value)).Select(static source => source.Key));

    private static IEnumerable<string> NamesOf(string kind) =>
        Headings.Where(heading => heading.Groups["kind"].Value == kind).Select(static heading => heading.Groups["name"].Value);

    private static IEnumerable<string> FilesWith(string text) => s_sources.Value
        .Where(source => source.Value.Contains(text, StringComparison.Ordinal))
        .Select(static source => Path.GetFileNameWithoutExtension(source.Key));

    /// <summary>A method that takes its level as a parameter has the level None, which is above the others.</summary>
    private static IEnumerable<string> Logged()
    {
        IEnumerable<string> declared =
            from assembly in s_assemblies.Select(Assembly.Load).Append(typeof(Api.Watches.WatchRunner).Assembly)
            from type in assembly.GetTypes()
            from method in type.GetMethods(Methods)
            where method.GetCustomAttribute<LoggerMessageAttribute>() is { Level: >= LogLevel.Warning }
            select $"{type.Name}.{method.Name}";
        return declared.Where(static name => name != AnyText).Concat(FilesWith($"{AnyText}(").Select(static file => $"{AnyText}@{file}"));
    }

    [GeneratedRegex(@"^(?:(?<kind>duty|finding) (?<name>[^:]+)|health|event|caller|advice|exit|command): \S")]
    private static partial Regex Heading();

    [GeneratedRegex(@"\.Log(?:Warning|Critical)\(|(?i:log|logger)\.LogError\(|\.Log\(LogLevel\.|LoggerMessage\.Define")]
    private static partial Regex Undeclared();
}
