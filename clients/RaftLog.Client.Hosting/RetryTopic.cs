namespace RaftLog.Client.Hosting;

/// <summary>A topic in which failed records wait for further attempts. One group uses it for one handler.</summary>
public sealed class RetryTopic
{
    /// <summary>Creates the setting. It does not create the topic.</summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="delay">The time from the failure until the next attempt.</param>
    public RetryTopic(string topic, TimeSpan delay) => (Topic, Delay) = (topic, delay);

    /// <summary>The topic's name.</summary>
    public string Topic { get; }

    /// <summary>The time from the failure until the next attempt. The topic's retention must be longer.</summary>
    public TimeSpan Delay { get; }
}
