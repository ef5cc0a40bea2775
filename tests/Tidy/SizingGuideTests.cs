using System.Globalization;
using System.Reflection;
using Praetor.Core;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

public class SizingGuideTests
{
    [Fact]
    public void The_guide_lists_every_size_that_follows_the_host()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the guide has the figures of Linux");
        HostShape[] hosts = [new(64 << 20, cores: 1), new(2L << 30, cores: 4), new(512L << 30, cores: 64)];
        PropertyInfo[] sizes = typeof(HostShape).GetProperties(BindingFlags.Public | BindingFlags.Instance);
        IEnumerable<string> rows = File.ReadLines(Path.Combine(Repository.Top(), "engine/Core/Memory/README.md"))
            .SkipWhile(static line => !line.StartsWith("| **heap limit**", StringComparison.Ordinal))
            .TakeWhile(static line => line.Length > 0);

        Assert.Equal(
            sizes.SelectMany(size => hosts.Select(host => Convert.ToDouble(size.GetValue(host), CultureInfo.InvariantCulture))),
            rows.SelectMany(static row => row.Split('|', StringSplitOptions.TrimEntries)[3..^1]).Select(NumberOf));
    }

    private static double NumberOf(string cell)
    {
        string[] words = cell.Split(' ');
        int unit = words[^1] switch { "KiB" => 1 << 10, "MiB" => 1 << 20, "GiB" => 1 << 30, "MB" => 1_000_000, _ => 1 };
        return unit * double.Parse(words[0], CultureInfo.InvariantCulture);
    }
}
