using Praetor.Api.Hosting;

namespace Praetor.Tests.Host;

public sealed class ProgramPagesTests
{
    private const string Program = "/opt/my tools/praetor";

    [Theory]
    [InlineData("r-xp", Program)]
    [InlineData("r--p", Program)]
    [InlineData("r-xp", "/usr/lib/libcrypto.so.3")]
    public void Unchanged_pages_of_the_program_and_of_OpenSSL_are_released(string rights, string path) =>
        Assert.Equal([new ProgramPages.Mapping(0x1000, 0xa000)], ProgramPages.Unchanged(Lines(rights, path, 40, 0, 0), Program));

    [Theory]
    [InlineData("rw-p", Program, 40, 0, 0)]
    [InlineData("r--p", Program, 40, 20, 0)]
    [InlineData("r--p", Program, 40, 0, 20)]
    [InlineData("r--p", Program, 0, 0, 0)]
    [InlineData("r-xp", "", 40, 0, 0)]
    [InlineData("r-xp", "/usr/lib/libnss_dns.so.2", 40, 0, 0)]
    [InlineData("r--p", Program + ".data", 40, 0, 0)]
    public void Pages_that_may_differ_from_their_file_and_other_files_stay(string rights, string path, int resident, int own, int swap) =>
        Assert.Empty(ProgramPages.Unchanged(Lines(rights, path, resident, own, swap), Program));

    [Fact]
    public void The_figures_of_one_mapping_do_not_count_for_the_next() =>
        Assert.Empty(ProgramPages.Unchanged([.. Lines("r--p", Program, 40, 4, 0), .. Lines("r--p", Program, 40, 4, 0)], Program));

    private static string[] Lines(string rights, string path, int resident, int own, int swapped) =>
    [
        $"00001000-0000b000 {rights} 00046000 fe:00 11681978                   {path}",
        "Size:                 40 kB",
        $"Rss:          {resident,10} kB",
        $"Anonymous:    {own,10} kB",
        "AnonHugePages:         0 kB",
        $"Swap:         {swapped,10} kB",
        "SwapPss:               0 kB",
        "VmFlags: rd ex mr mw me",
    ];
}
