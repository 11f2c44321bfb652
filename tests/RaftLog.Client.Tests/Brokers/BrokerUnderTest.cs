namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// A broker that a collection of tests shares, behind a <see cref="FaultProxy"/>. The same tests run against RaftLog's
/// and against Apache Kafka. Those of one broker take turns: a fault that one plans would hit another's requests.
/// </summary>
public abstract class BrokerUnderTest : IAsyncLifetime
{
    /// <summary>Members hear of changes soon, and a dead one is noticed within seconds.</summary>
    internal static readonly Dictionary<string, string> GroupConfigs = new()
    {
        ["group.initial.rebalance.delay.ms"] = "0",
        ["group.min.session.timeout.ms"] = "1000",
        ["group.consumer.min.session.timeout.ms"] = "1000",
        ["group.consumer.session.timeout.ms"] = "5000",
        ["group.consumer.min.heartbeat.interval.ms"] = "100",
        ["group.consumer.heartbeat.interval.ms"] = "200",
    };

    internal FaultProxy Proxy { get; } = new();

    /// <summary>Why its tests cannot run here; null when they can.</summary>
    internal virtual string? SkipReason => null;

    /// <summary>A client with short pauses.</summary>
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
