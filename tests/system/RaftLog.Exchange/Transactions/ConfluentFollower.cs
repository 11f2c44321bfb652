using Confluent.Kafka;

namespace RaftLog.Exchange.Transactions;

/// <summary>Runs this program as a <see cref="Follower"/>.</summary>
internal static class ConfluentFollower
{
    internal const string Mode = "follow";

    internal static int Run(string bootstrap, string topic)
    {
        foreach (var line in new Broker(bootstrap).Follow(topic, IsolationLevel.ReadCommitted).OfType<Line>())
            Console.WriteLine(line);
        return 0;
    }
}
