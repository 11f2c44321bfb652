using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Primitives;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>Merges a broker's partition elections, so that one restart does not fill the event list.</summary>
internal static class ElectionBursts
{
    /// <summary>The longest pause within a burst. Preferred leaderships return over 5 s.</summary>
    private const long PauseMaxMs = 5000;

    /// <param name="events">One broker's events, with its elections oldest first.</param>
    /// <param name="isTruncated">True if older elections may have been evicted from the history.</param>
    internal static List<ClusterEvent> Merge(IEnumerable<ClusterEvent> events, bool isTruncated)
    {
        List<ClusterEvent> others = [];
        List<List<ClusterEvent>> bursts = [];
        foreach (var each in events)
        {
            if (each is not { Kind: BrokerEventKind.Election, Partition: not null })
                others.Add(each);
            else if (bursts is [.., var last] && each.Time - last[^1].Time <= PauseMaxMs)
                last.Add(each);
            else
                bursts.Add([each]);
        }

        return [.. others, .. bursts.Select((burst, index) => Summarize(burst, isTruncated && index == 0))];
    }

    private static ClusterEvent Summarize(List<ClusterEvent> burst, bool isTruncated)
    {
        // Topic is not null: a partition's election names its topic.
        var names = burst
            .Select(static each => new TopicPartition(each.Topic!, each.Partition.GetValueOrDefault()))
            .Distinct()
            .UserTopicsFirst(static name => name)
            .ToList();
        if (names.Count == 1)
            return burst[^1];
        var count = $"{(isTruncated ? "at least " : "")}{DisplayFormat.Count(names.Count, "partition")}";
        return burst[^1] with
        {
            Message =
                $"Broker {burst[0].Broker} became the leader of {count}: {Phrases.List(names.Select(static name => $"{name}"))}.",
            Topic = names[0].Topic == names[^1].Topic ? names[0].Topic : null,
            Partition = null,
        };
    }
}
