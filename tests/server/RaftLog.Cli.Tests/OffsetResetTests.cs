using RaftLog.Admin.Planning;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests;

/// <summary>
/// The counts of a share group's reset. The group starts at offset 20, and has 30 unfinished records.
/// </summary>
public class OffsetResetTests
{
    private static readonly TopicPartition Name = new("orders", 0);
    private static readonly GroupOffset From = new(20, Unfinished: 30);

    [Theory]
    [InlineData(100, 30, 0, false)]
    [InlineData(20, 0, 50, false)]
    [InlineData(10, 0, 60, false)]
    [InlineData(70, 30, 30, true)]
    public void Finished_records_are_repeated_but_never_skipped(long to, long skipped, long repeated, bool isUpperBound)
    {
        var reset = OffsetReset.Plan(Name, new(0, 100), From, to);

        Assert.Equal((skipped, repeated, isUpperBound), (reset.Skipped, reset.Repeated, reset.IsUpperBound));
    }

    [Theory]
    [InlineData(10, 0, 10)]
    [InlineData(40, 20, 0)]
    [InlineData(90, 30, 0)]
    public void A_copy_without_the_log_counts_only_records_that_must_exist(long to, long skipped, long repeated)
    {
        var reset = OffsetReset.Copy(Name, log: null, From, to);

        Assert.Equal((to, skipped, repeated), (reset.To, reset.Skipped, reset.Repeated));
    }
}
