namespace RaftLog.Configs;

/// <summary>The key of a topic config's parsed value in <see cref="TopicSettings"/>.</summary>
public sealed class TopicConfig<T>
{
    internal TopicConfig(ConfigDefinition definition, int index) => (Definition, Index) = (definition, index);

    /// <summary>The name, default and bounds.</summary>
    public ConfigDefinition Definition { get; }

    internal int Index { get; }

    /// <summary>Returns the config's name.</summary>
    public static implicit operator string(TopicConfig<T> config) => config.Definition.Name;

    /// <summary>Returns the config's name.</summary>
    public override string ToString() => Definition.Name;
}
