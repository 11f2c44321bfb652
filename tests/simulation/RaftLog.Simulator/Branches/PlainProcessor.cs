namespace RaftLog.Simulator.Branches;

/// <summary>A consumer group that writes its output, and then commits.</summary>
internal class PlainProcessor(ModelSite site, string name) : ModelProcessor(site, name)
{
    internal ModelConsumer Consumer { get; } = new(site, name);

    internal override bool Step(int recordsMax, bool commits)
    {
        if (Consumer.Poll(recordsMax) is not { } input)
            return false;
        Write(Process(input));
        return commits && Consumer.TryCommit() && input.Count == 0;
    }

    internal override void StartAtZero() => Consumer.StartAtZero();

    internal override long PositionIn(int partition) => Consumer.FetchOffset(partition)?.Offset ?? 0;

    internal override Dictionary<TopicPartition, (long Offset, string Metadata)> ReadPositions(
        List<TopicPartition> partitions
    ) =>
        (
            from partition in partitions
            let committed = Consumer.FetchOffset(partition.Partition, requireStable: false)
            where committed?.Offset >= 0
            select (partition, (committed.Value.Offset, committed.Value.Metadata ?? ""))
        ).ToDictionary();

    internal override void Stop() => Consumer.Stop();
}
