using RaftLog.Client.Hosting.ExactlyOnce;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>Checks and serializes records, and adds them to the contexts of one type. Thread-safe.</summary>
internal sealed class OutboxWriter(OutputSerializer serializer, Database database, TimeProvider time)
{
    /// <summary>Null until the host has started.</summary>
    internal RelayedTables? Relayed { get; set; }

    /// <summary>Waits for the context's earlier call, as in <c>Task.WhenAll</c>, which may await a schema.</summary>
    internal Task<Guid> AddAsync<TKey, TValue>(
        DbContext context,
        PendingRecords pending,
        string topic,
        TKey key,
        TValue value,
        RecordOptions options,
        CancellationToken ct
    )
    {
        var adding = AddAfterAsync(pending.LastAdd);
        pending.LastAdd = adding;
        return adding;

        async Task<Guid> AddAfterAsync(Task earlier)
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            OutputRecord record;
            try
            {
                record = await SerializeAsync().ConfigureAwait(false);
            }
            catch when (!pending.IsInSave)
            {
                pending.FailedAdds.OnFailed(topic, key);
                throw;
            }

            var partitioner = record.Options.Partitioner?.Kind
                ?? (
                    options.Partition is not null
                        ? default(PartitionerKind)
                        : throw new ArgumentException(
                            "The outbox cannot store the producer's CustomPartitioner. Set RecordOptions.Partition instead.",
                            nameof(options)
                        )
                );
            if (Relayed is not null && !SchemaSwitches.MayRedirect(context))
                await Relayed.CheckAsync(context, ct).ConfigureAwait(false);
            var now = time.GetUtcNow();
            var id = pending.Ids.Next(now, record);
            UnsavedRecordsMonitor.Watch(context, pending, database);
            pending.Add(new OutboxTable(context).Add(id, record, partitioner, now.ToUnixTimeMilliseconds()));
            pending.FailedAdds.OnAdded(topic, key);
            return id;
        }

        Task<OutputRecord> SerializeAsync()
        {
            // A record that can never be sent should fail its transaction, and not wait in the table.
            ArgumentNullException.ThrowIfNull(topic);
            if (
                topic is "." or ".."
                || topic.Length is 0 or > OutboxTable.TopicLengthMax
                || !topic.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            )
                throw new ArgumentException(
                    $"'{topic}' is no topic name, which has 1 to {OutboxTable.TopicLengthMax} letters, digits, dots, underscores and hyphens.",
                    nameof(topic)
                );
            ArgumentOutOfRangeException.ThrowIfNegative(options.Partition ?? 0, nameof(options));
            return serializer.SerializeAsync(topic, key, value, options, ct);
        }
    }
}
