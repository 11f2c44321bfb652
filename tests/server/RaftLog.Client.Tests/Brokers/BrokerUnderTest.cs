namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// A broker shared by a test collection, behind a <see cref="FaultProxy"/>. The same tests run against RaftLog and
/// Apache Kafka. Tests on one broker run serially, because one test's faults would hit another's requests.
/// </summary>
public abstract class BrokerUnderTest : IAsyncLifetime
{
    /// <summary>Short heartbeat intervals and session timeouts, so rebalances and failure detection are fast.</summary>
    internal static readonly Dictionary<string, string> GroupConfigs = new()
    {
        ["group.initial.rebalance.delay.ms"] = "0",
        ["group.min.session.timeout.ms"] = "1000",
        ["group.consumer.min.session.timeout.ms"] = "1000",
        ["group.consumer.session.timeout.ms"] = "5000",
        ["group.consumer.min.heartbeat.interval.ms"] = "100",
        ["group.consumer.heartbeat.interval.ms"] = "200",
        ["group.share.min.record.lock.duration.ms"] = "1000",
    };

    internal FaultProxy Proxy { get; } = new();

    /// <summary>Why its tests cannot run here; null when they can.</summary>
    internal virtual string? SkipReason => null;

    /// <summary>Creates a client with short backoffs.</summary>
    internal RaftLogClient Connect(Action<RaftLogClientOptions>? alter = null)
    {
        Assert.SkipWhen(SkipReason is not null, SkipReason ?? "");
        var options = new RaftLogClientOptions
        {
            BootstrapServers = Proxy.Address,
            RetryBackoff = TimeSpan.FromMilliseconds(10),
        };
        alter?.Invoke(options);
        return new RaftLogClient(options);
    }

    /// <summary>A name that no other test uses.</summary>
    internal static string NewTopic() => $"t-{Guid.NewGuid():N}";

    public abstract ValueTask InitializeAsync();

    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return Proxy.DisposeAsync();
    }
}
