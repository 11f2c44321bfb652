using System.Globalization;
using RaftLog.Server.KafkaApi.Quotas;

namespace RaftLog.Server.Tests.KafkaApi.Quotas;

public sealed class QuotaBucketsTests
{
    [Fact]
    public void Names_from_unauthenticated_clients_use_bounded_memory()
    {
        var buckets = new QuotaBuckets();
        for (var i = 0; i < 2 * QuotaBuckets.CountMax; i++)
            Take(buckets, i, at: 0);
        Assert.Equal(QuotaBuckets.CountMax + 1, buckets.Count);

        // Clients that do not fit in the table share one overflow bucket.
        Assert.Same(Find(buckets, -1, at: 0), Find(buckets, -2, at: 0));
        Assert.NotSame(Find(buckets, 1, at: 0), Find(buckets, 2, at: 0));

        // Idle clients are evicted. The overflow bucket keeps its debt.
        Assert.NotSame(Find(buckets, -1, at: 60), Find(buckets, -2, at: 60));
        Assert.Equal(3, buckets.Count);
    }

    [Fact]
    public void Long_names_are_keyed_by_their_prefix()
    {
        var buckets = new QuotaBuckets();
        var name = new string('x', 30_000);

        Assert.Same(
            buckets.Of(ClientQuota.Produced, null, name + "1", default),
            buckets.Of(ClientQuota.Produced, null, name + "2", default)
        );
    }

    private static void Take(QuotaBuckets buckets, int name, double at) =>
        Find(buckets, name, at).Take(1, 1, TimeSpan.FromSeconds(at));

    private static TokenBucket Find(QuotaBuckets buckets, int name, double at) =>
        buckets.Of(ClientQuota.Produced, null, name.ToString(CultureInfo.InvariantCulture), TimeSpan.FromSeconds(at));
}
