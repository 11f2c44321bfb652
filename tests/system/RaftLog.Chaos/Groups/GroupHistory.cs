using System.Diagnostics;
using System.Globalization;

namespace RaftLog.Chaos.Groups;

/// <summary>Collects one group's events from all members and observers. Thread-safe.</summary>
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
    /// Returns all events in chronological order. Events with equal timestamps keep their recording order.
    /// </summary>
    internal IReadOnlyList<GroupEvent> InOrder()
    {
        lock (_gate)
            return [.. _events.OrderBy(static happened => happened.At)];
    }

    /// <summary>Writes one line per event, for debugging a failed run.</summary>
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
