using RaftLog.Server.Launcher;

namespace RaftLog.Broker.Tests;

public sealed class StartupPagesTests
{
    private const string Executable = "/opt/my broker/raftlog-broker";

    [Fact]
    public void Only_read_only_mappings_of_the_executable_without_modified_pages_are_released()
    {
        string[] smaps =
        [
            .. Mapping("1000-2000 r--p", Executable),
            .. Mapping("2000-3000 r-xp", Executable),
            .. Mapping("3000-4000 r--p", Executable, anonymous: 4),
            .. Mapping("4000-5000 r--p", Executable, swap: 4),
            .. Mapping("5000-a000 r--p", Executable),
            .. Mapping("a000-b000 rw-p", Executable),
            .. Mapping("b000-c000 r--p", ""),
            .. Mapping("c000-d000 r--p", Executable + ".so"),
        ];

        Assert.Equal([(0x1000, 0x2000), (0x5000, 0xa000)], StartupPages.UnmodifiedMappings(smaps, Executable));
    }

    [Theory]
    [InlineData("Anonymous:")]
    [InlineData("Swap:")]
    public void A_mapping_is_kept_if_the_kernel_does_not_report_its_modified_pages(string missing)
    {
        var smaps = Mapping("1000-2000 r--p", Executable)
            .Where(line => !line.StartsWith(missing, StringComparison.Ordinal));

        Assert.Empty(StartupPages.UnmodifiedMappings(smaps, Executable));
    }

    private static string[] Mapping(string header, string path, int anonymous = 0, int swap = 0) =>
        [
            $"{header} 00000000 fe:00 11698192                   {path}",
            "Rss:                   4 kB",
            $"Anonymous:             {anonymous} kB",
            $"Swap:                  {swap} kB",
            "SwapPss:               0 kB",
            "VmFlags: rd mr mw me ",
        ];
}
