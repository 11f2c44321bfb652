namespace RaftLog.Server.Configuration.DropIn;

/// <summary>One variable of a container that was set up for Kafka.</summary>
/// <param name="Origin">Its name, for errors.</param>
/// <param name="Value">What it says; never empty.</param>
internal sealed record KafkaVariable(ConfigOrigin Origin, string Value)
{
    /// <summary>The items of a value that is a list.</summary>
    internal string[] Items() => Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
