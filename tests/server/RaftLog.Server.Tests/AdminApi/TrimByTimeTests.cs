using RaftLog.Admin.Planning;

namespace RaftLog.Server.Tests.AdminApi;

public sealed class TrimByTimeTests
{
    [Theory]
    [InlineData(-1, true)]
    [InlineData(10, true)]
    [InlineData(9, false)]
    public async Task Without_Read_a_range_without_any_timestamp_is_rejected(long firstTimed, bool isRejected)
    {
        var problem = await TrimByTime.FindProblemAsync(
            [new LogRange(0, 20).TrimBefore(partition: 0, offset: 10)],
            static _ => Task.FromResult<Dictionary<int, long>?>(null),
            _ => Task.FromResult<IReadOnlyDictionary<int, long>>(new Dictionary<int, long> { [0] = firstTimed })
        );

        Assert.Equal(isRejected, problem is not null);
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(1000, false)]
    public async Task The_last_record_is_found_behind_any_gap(long timestamp, bool isRejected)
    {
        var problem = await TrimByTime.FindProblemAsync(
            [new LogRange(0, 200_000).TrimBefore(partition: 0, offset: 100_000)],
            ranges =>
                Task.FromResult<Dictionary<int, long>?>(
                    ranges[0] is { Start: <= 3, End: > 3 } ? new() { [0] = timestamp } : []
                ),
            static _ => throw new InvalidOperationException("The records are readable.")
        );

        Assert.Equal(isRejected, problem is not null);
    }
}
