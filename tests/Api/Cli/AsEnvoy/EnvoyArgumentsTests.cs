using Microsoft.Extensions.Logging;
using Praetor.Api.Cli.AsEnvoy;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Cli.AsEnvoy;

/// <summary>Envoy's command line (mesh 7.4).</summary>
public sealed class EnvoyArgumentsTests
{
    [Theory]
    [InlineData("praetor", "-c f", true)]
    [InlineData("consul", "--disable-hot-restart --config-path=f", true)]
    [InlineData("envoy", "--version", true)]
    [InlineData("envoy", "agent", true)]
    [InlineData("praetor", "--version", false)]
    [InlineData("praetor", "-c f --version", false)]
    [InlineData("praetor", "-c kv -h", false)]
    [InlineData("praetor", "-l info", false)]
    [InlineData("praetor", "exec sh -c date", false)]
    [InlineData("praetor", "-token=x lock k sh -c date", false)]
    public void Only_its_name_or_a_bootstrap_file_makes_a_command_line_one_of_Envoy(string program, string words, bool isMeant) =>
        Assert.Equal(isMeant, EnvoyArguments.AreMeant(program, words.Split(' ')));

    [Theory]
    [InlineData("-c|f|-l|warning|--concurrency|3|--disable-hot-restart")]
    [InlineData("--config-path|f|--log-level|warn|--concurrency=3")]
    [InlineData("--concurrency 3|--log-level warn|--config-path=f|--mode|serve")]
    public void Options_have_short_and_long_forms(string words)
    {
        Assert.Null(EnvoyArguments.Parse(words.Split('|'), out EnvoyArguments read));
        Assert.Equal((EnvoyMode.Serve, "f", LogLevel.Warning, 3), (read.Mode, read.ConfigPath, read.Level, read.Concurrency));
        Assert.Empty(read.WithoutEffect);
    }

    [Fact]
    public void Options_without_effect_are_kept_once_and_their_values_are_skipped()
    {
        Assert.Null(EnvoyArguments.Parse(
            ["--log-format", "-l %v", "--stats-tag", "a:1", "--cpuset-threads", "--stats-tag", "b:2", "-c", "f"], out EnvoyArguments read));
        Assert.Equal(["--log-format", "--stats-tag", "--cpuset-threads"], read.WithoutEffect);
    }

    [Theory]
    [InlineData("-l info", "-c must name a bootstrap file")]
    [InlineData("-c", "-c needs a value")]
    [InlineData("-c f --fast=1", "--fast is not an option of Envoy")]
    [InlineData("-c f --disable-hot-restart=no", "--disable-hot-restart takes no value")]
    [InlineData("-c f -l loud", "-l must be trace, ")]
    [InlineData("-c f --concurrency -1", "--concurrency must be a number")]
    [InlineData("-c f --mode init_only", "--mode must be serve or validate")]
    [InlineData("-c f --config-yaml {}", "--config-yaml is not supported")]
    [InlineData("-c absent.json", "absent.json: no such file or directory")]
    [InlineData("-c broken.json", "Error in the bootstrap file broken.json: invalid JSON at line 1")]
    public async Task A_wrong_call_is_refused_in_one_line(string words, string text)
    {
        using var files = new TemporaryDirectory();
        await File.WriteAllTextAsync(Path.Combine(files.Path, "broken.json"), "node: {id: a}", TestContext.Current.CancellationToken);
        var console = new TestConsole { Program = "/usr/bin/envoy", Directory = files.Path };
        Assert.Equal(1, await console.RunAsync(words.Split(' ')));
        Assert.Contains(text, Assert.Single(console.Error.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Its_version_says_that_it_is_Praetor()
    {
        var console = new TestConsole { Program = "envoy" };
        Assert.Equal(0, await console.RunAsync("--version"));
        Assert.StartsWith("Praetor v", console.Output, StringComparison.Ordinal);
    }
}
