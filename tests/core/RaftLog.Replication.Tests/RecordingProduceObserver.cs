using RaftLog.Replication.Writing;

namespace RaftLog.Replication.Tests;

/// <summary>Collects produce results by slot.</summary>
internal sealed class RecordingProduceObserver : IProduceObserver
{
    private readonly Dictionary<int, ProduceOutcome> _outcomes = [];

    internal int Count => _outcomes.Count;

    /// <summary>True once the producer has stopped waiting.</summary>
    internal bool IsGivenUp { get; set; }

    internal ProduceOutcome this[int slot] => _outcomes[slot];

    internal bool Has(int slot) => _outcomes.ContainsKey(slot);

    public void Produced(int slot, in ProduceOutcome outcome) => _outcomes.Add(slot, outcome);

    public bool IsAwaited(int slot) => !IsGivenUp;

    public void Paused(int slot, bool isPaused)
    {
        // There is no connection to pause.
    }
}
