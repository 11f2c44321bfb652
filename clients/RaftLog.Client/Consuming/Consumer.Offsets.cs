using RaftLog.Client.Consuming;

namespace RaftLog.Client;

// Calls that read or set the offsets of single partitions.
public sealed partial class Consumer<TKey, TValue>
{
    /// <summary>
    /// The offset of the next record that the consumer delivers from a partition. With <see cref="RunAsync"/> or
    /// <see cref="AckMode.Explicit"/>, where records finish in any order, it is the offset of the first unfinished
    /// record. Sends no request.
    /// </summary>
    /// <returns>Null if the consumer does not own the partition, or has no offset in it yet.</returns>
    public long? GetPosition(TopicPartition partition) =>
        _flow.Owned.TryGetValue(partition, out var owned) && _flow.HasPosition(owned)
            ? owned.FetchState.Position
            : null;

    /// <summary>
    /// Returns the position and lag of each owned partition, paused or not. Queries the leaders for end offsets. Empty
    /// before the first read.
    /// </summary>
    /// <exception cref="RaftLogException">A partition had no leader within the call timeout.</exception>
    public Task<IReadOnlyDictionary<TopicPartition, PartitionLag>> GetLagAsync(CancellationToken ct = default) =>
        _flow.Lag.GetAsync(ct);

    /// <summary>
    /// Commits the offset after the last given record of each partition, like <see cref="CommitOffsetsAsync"/>.
    /// </summary>
    /// <param name="records">
    /// Processed records, in any order. Earlier records of their partitions count as processed too.
    /// </param>
    /// <param name="ct">Cancels the wait.</param>
    /// <inheritdoc cref="CommitOffsetsAsync" path="/returns|/exception"/>
    /// <remarks>
    /// In a <see cref="RunAsync"/> handler it marks these records as finished, and commits up to each partition's first
    /// unfinished record.
    /// </remarks>
    public async Task<IReadOnlyList<TopicPartition>> CommitRecordsAsync(
        IEnumerable<ConsumedRecord<TKey, TValue>> records,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(records);
        RequireManual();
        var (offsets, unowned) = (new Dictionary<TopicPartition, long>(), new HashSet<TopicPartition>());
        foreach (var record in records)
        {
            var name = new TopicPartition(record.Topic, record.Partition);
            if (OwnerOf(record) is not { } partition)
            {
                unowned.Add(name);
                continue;
            }

            var isInHandler = partition.FetchState.HasUnfinished;
            partition.FetchState.Finish(record.Offset);
            offsets[name] = Math.Max(
                offsets.GetValueOrDefault(name),
                isInHandler ? partition.Committable : record.Offset + 1
            );
        }

        if (unowned.Count > 0)
            ConsumerLog.CommitSkipped(_log, _flow.Offsets.GroupId, string.Join(", ", unowned));
        return [.. unowned.Union(await CommitOffsetsAsync(offsets, ct).ConfigureAwait(false))];
    }

    /// <summary>
    /// Commits exactly these offsets, even if the read loop has advanced past them. Needs <see cref="AckMode.Manual"/>.
    /// An offset below the consumer's last commit changes nothing. To move the offset backwards, or past the delivered
    /// records, call <see cref="SeekAsync"/> and <see cref="CommitAsync"/>.
    /// </summary>
    /// <remarks>
    /// With <see cref="RunAsync"/>, whose records finish in any order, no offset beyond the first unfinished record is
    /// committed.
    /// </remarks>
    /// <param name="offsets">
    /// For each partition the offset of the next record to process, which is the last processed offset plus one.
    /// </param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>
    /// The partitions that were not committed, because the consumer does not own them or has not delivered the records
    /// before the offset.
    /// </returns>
    /// <exception cref="RaftLogException">
    /// The coordinator rejected the commit, or was unreachable until the call timed out.
    /// </exception>
    /// <exception cref="InvalidOperationException">The mode is not <see cref="AckMode.Manual"/>.</exception>
    public async Task<IReadOnlyList<TopicPartition>> CommitOffsetsAsync(
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(offsets);
        RequireManual();
        foreach (var (name, offset) in offsets)
        {
            if (offset < 0)
                throw new ArgumentOutOfRangeException(nameof(offsets), offset, $"The offset of {name} is negative.");
        }

        var (accepted, skipped) = (new Dictionary<OwnedPartition, long>(), new List<TopicPartition>());
        foreach (var (name, offset) in offsets)
        {
            // Acknowledge through the offset, so that a later CommitAsync does not commit a lower offset.
            var partition = _flow.Owned.GetValueOrDefault(name);
            partition?.FetchState.MarkProcessedThrough(offset - 1);
            if (partition is not null && offset <= partition.Committable)
                accepted[partition] = offset;
            else
                skipped.Add(name);
        }

        if (skipped.Count > 0)
            ConsumerLog.CommitSkipped(_log, _flow.Offsets.GroupId, string.Join(", ", skipped));
        if (accepted.Count > 0)
            await _flow.Offsets.CommitExactlyAsync(accepted, ct).ConfigureAwait(false);
        return [.. skipped, .. accepted.Where(static p => p.Key.Committed < p.Value).Select(static p => p.Key.Id.Name)];
    }

    private void RequireManual()
    {
        if (_flow.Settings.AckMode != AckMode.Manual)
            throw new InvalidOperationException(
                $"AckMode is {_flow.Settings.AckMode}. To commit given records or offsets, set it to Manual."
            );
    }

    /// <summary>
    /// Null if the consumer does not own the record's partition, or the topic was recreated since the record was read.
    /// </summary>
    private OwnedPartition? OwnerOf(in ConsumedRecord<TKey, TValue> record) =>
        _flow.Owned.TryGetValue(new TopicPartition(record.Topic, record.Partition), out var owned)
        && record.TopicHash.Matches(owned.TopicId)
            ? owned
            : null;
}
