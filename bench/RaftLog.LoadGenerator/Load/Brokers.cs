using Confluent.Kafka;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Load;

/// <summary>Confluent.Kafka connection settings for a system's brokers.</summary>
internal static class Brokers
{
    internal static ClientConfig Of(ISystemUnderTest system)
    {
        var config = new ClientConfig { BootstrapServers = system.Bootstrap };
        if (system.Certificate is { } certificate)
            (config.SecurityProtocol, config.SslCaLocation) = (SecurityProtocol.Ssl, certificate);
        return config;
    }
}
