namespace RaftLog.Server.Configuration.DropIn;

/// <summary>An environment variable of a container that was configured for Kafka.</summary>
/// <param name="Origin">The variable's name, for error messages.</param>
/// <param name="Value">The value; never empty.</param>
internal sealed record KafkaVariable(ConfigOrigin Origin, string Value)
{
    internal string[] Items() =>
        Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
