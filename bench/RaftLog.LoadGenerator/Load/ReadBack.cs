using RaftLog.LoadGenerator.Wire;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Load;

/// <summary>Reads partitions from the beginning and compares each record with the one sent for that position.</summary>
internal static class ReadBack
{
    private const int DecompressedBytesMax = 64 << 20;

    /// <param name="topic">The topic to verify.</param>
    /// <param name="values">The expected values.</param>
    /// <param name="counts">The record count per partition. Records were sent once and in order.</param>
    internal static async Task<long> RunAsync(Topic topic, RecordValues values, IReadOnlyList<long> counts)
    {
        var read = new long[topic.Partitions];
        await new FetchLoop(topic, (partition, batch) =>
        {
            using var reader = new RecordBatchReader(batch, DecompressedBytesMax);
            var records = reader.Records;
            while (records.MoveNext())
            {
                if (!values.Is(records.Current.Value.Span, read[partition]))
                    throw new IOException(
                        $"Record {read[partition]} of partition {partition} is not the one that was sent."
                    );
                read[partition]++;
            }
        }).RunAsync(from: null, counts);
        for (var partition = 0; partition < counts.Count; partition++)
        {
            if (read[partition] != counts[partition])
                throw new IOException(
                    $"Partition {partition}: {counts[partition]} records sent, {read[partition]} read back."
                );
        }

        return read.Sum();
    }
}
