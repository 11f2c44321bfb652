using System.Net;
using RaftLog.Client.Tests.Security;
using RaftLog.TestKit.Processes;

namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// An Apache Kafka broker that is its own controller, from the folder that <c>RAFTLOG_KAFKA</c> names.
/// </summary>
public sealed class KafkaBroker : BrokerUnderTest
{
    internal const string Collection = "Kafka";

    private readonly KafkaProcess? _kafka = KafkaInstallation.Default is { } kafka ? new(kafka) : null;

    /// <summary>The TLS and SASL listeners.</summary>
    internal KafkaSecurity Security { get; } =
        new()
        {
            TlsPort = FreePorts.Take(),
            MutualPort = FreePorts.Take(),
            SaslPort = FreePorts.Take(),
        };

    internal override string? SkipReason => _kafka is null ? KafkaInstallation.SkipReason : null;

    public override async ValueTask InitializeAsync()
    {
        if (_kafka is null)
            return;
        Proxy.Broker = new IPEndPoint(IPAddress.Loopback, FreePorts.Take());
        string[] properties =
        [
            $"advertised.listeners=PLAINTEXT://{Proxy.Address}{Security.Listeners}",
            "inter.broker.listener.name=PLAINTEXT",
            $"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT{KafkaSecurity.Protocols}",
            .. Security.Lines,
            "transaction.abort.timed.out.transaction.cleanup.interval.ms=200",
            .. GroupConfigs.Select(static c => $"{c.Key}={c.Value}"),
        ];
        await _kafka.StartAsync($"PLAINTEXT://{Proxy.Broker}{Security.Listeners}", properties, KafkaSecurity.Users);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _kafka?.Dispose();
        Security.Dispose();
    }
}

/// <summary>The tests against Apache Kafka share one JVM, which starts only if one of them runs.</summary>
[CollectionDefinition(KafkaBroker.Collection)]
public sealed class SharedKafka : ICollectionFixture<KafkaBroker>;
