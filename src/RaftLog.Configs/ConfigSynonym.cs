namespace RaftLog.Configs;

/// <summary>A broker config that supplies the default of a topic config.</summary>
/// <param name="BrokerName">The broker config, such as <c>log.retention.hours</c>.</param>
/// <param name="Multiplier">The factor that converts the value to the topic config's unit; 1 for the same unit.</param>
public readonly record struct ConfigSynonym(string BrokerName, long Multiplier = 1);
