using CsCheck;
using RaftLog.Chaos.Histories;

namespace RaftLog.Chaos.Tests.Histories;

public class GoodHistoryTests
{
    private static readonly Gen<uint[]> Scripts = Gen.UInt.Array[0, 500];

    [Fact]
    public void A_thousand_good_histories_are_clean() =>
        Scripts.ForAll(
            script =>
            {
                var report = LogChecker.Check(GoodHistory.Of(script));
                Assert.True(report.IsClean, string.Join('\n', report.Findings));
            },
            runs: 100
        );

    /// <summary>Guards against empty histories, which would pass trivially.</summary>
    [Fact]
    public void Generated_histories_are_not_trivial()
    {
        var (sent, acknowledged, unknown, read, ends, replicas) = (0L, 0L, 0L, 0L, 0L, 0L);
        for (var seed = 1; seed <= 20; seed++)
        {
            var report = LogChecker.Check(GoodHistory.Of(Script(seed)));
            sent += report.Sent;
            acknowledged += report.Acknowledged;
            unknown += report.Unknown;
            read += report.Read;
            ends += report.EndsTold;
            replicas += report.ReplicaEntries;
        }

        Assert.True(sent > 1000 && acknowledged > 500 && unknown > 50 && read > 1000 && ends > 100 && replicas > 1000);
    }

    /// <summary>
    /// Injects each kind of anomaly into random valid histories where possible, and expects it to be reported every
    /// time.
    /// </summary>
    [Theory]
    [MemberData(nameof(Plants))]
    public void A_planted_anomaly_is_always_flagged(Anomaly anomaly)
    {
        var (histories, planted) = (RandomRuns.Scale(50), 0);
        for (var seed = 1; seed <= histories; seed++)
        {
            var history = GoodHistory.Of(Script(seed));
            if (!Plant.TryPlant(anomaly, history, seed))
                continue;
            planted++;
            Assert.True(LogChecker.Check(history).CountOf(anomaly) > 0, $"seed {seed}");
        }

        Assert.True(planted > histories / 2, $"only {planted} histories had room");
    }

    public static TheoryData<Anomaly> Plants() => [.. Enum.GetValues<Anomaly>()];

    private static IEnumerable<uint> Script(int seed)
    {
        var random = new Random(seed);
        return Enumerable.Range(0, 400).Select(_ => (uint)random.NextInt64(uint.MaxValue));
    }
}
