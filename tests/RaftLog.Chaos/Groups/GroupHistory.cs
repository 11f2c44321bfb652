using System.Diagnostics;
using System.Globalization;

namespace RaftLog.Chaos.Groups;

/// <summary>Everything that happened to one group, gathered from all who took part. Thread-safe.</summary>
internal sealed class GroupHistory
{
    private readonly Lock _gate = new();
    private readonly List<GroupEvent> _events = [];

    /// <summary>Now, in nanoseconds of the monotonic clock.</summary>
    internal static long Now => Stopwatch.GetTimestamp() * (1_000_000_000 / Stopwatch.Frequency);

    internal void Record(in GroupEvent happened)
    {
        lock (_gate)
            _events.Add(happened);
    }

    /// <summary>
    /// Everything so far, in the order of time; what happened at the same moment is in the order in which it was told.
    /// </summary>
    internal IReadOnlyList<GroupEvent> InOrder()
    {
        lock (_gate)
            return [.. _events.OrderBy(static happened => happened.At)];
    }

    /// <summary>One line for each event, for those who look into a run that failed.</summary>
    internal void Save(string file) =>
        File.WriteAllLines(
            file,
            InOrder()
                .Select(static e =>
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{e.At} {e.Kind} actor {e.Actor} partition {e.Partition} from {e.From} to {e.To}"
                    )
                )
        );
}
