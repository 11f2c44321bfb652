using System.Buffers;
using RaftLog.Net;
using RaftLog.Protocol;
using RaftLog.Storage.Log;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// Exposes log batches as a response's records, with no intermediate copy. If the output supports zero-copy sends, the
/// batches must stay leased until they are sent.
/// </summary>
internal sealed class BatchRecords(IReadOnlyList<ReadOnlyMemory<byte>> batches, int length) : IRecordsSource
{
    internal BatchRecords(BatchLease lease)
        : this(lease.Batches, checked((int)lease.TotalBytes)) { }

    public int Length => length;

    public void WriteTo(IBufferWriter<byte> output)
    {
        var gathering = output as GatheringWriter;
        foreach (var batch in batches)
        {
            if (gathering is not null)
                gathering.WriteReference(batch);
            else
                output.Write(batch.Span);
        }
    }
}
