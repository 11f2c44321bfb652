using System.Buffers;
using RaftLog.Net;
using RaftLog.Protocol;
using RaftLog.Storage.Log;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// Exposes log batches as a response's records, with no intermediate copy. If the output supports zero-copy sends, the
/// batches must stay leased until they are sent.
/// </summary>
internal sealed class BatchRecords(BatchLease batches) : IRecordsSource
{
    /// <inheritdoc/>
    public int Length { get; } = checked((int)batches.TotalBytes);

    /// <inheritdoc/>
    public void WriteTo(IBufferWriter<byte> output)
    {
        var gathering = output as GatheringWriter;
        foreach (var batch in batches.Batches)
        {
            if (gathering is not null)
                gathering.WriteReference(batch);
            else
                output.Write(batch.Span);
        }
    }
}
