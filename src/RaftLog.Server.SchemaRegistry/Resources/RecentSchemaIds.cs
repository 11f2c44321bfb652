using System.Buffers;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>Reads and extends <see cref="MetadataImage.RecentSchemaIds"/>. Thread-safe.</summary>
internal sealed class RecentSchemaIds(IClusterMetadata cluster, TimeProvider time)
{
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(1);

    internal IReadOnlyList<RecentSchemaId> All => cluster.Image.RecentSchemaIds;

    /// <summary>Best effort, so that the registry works without a controller.</summary>
    internal async Task AddAsync(RecentSchemaId assigned)
    {
        var request = new ArrayBufferWriter<byte>();
        MetadataRecordCodec.Write(request, [new SchemaIdRecord(assigned)]);
        using var limit = new CancellationTokenSource(StoreTimeout, time);
        try
        {
            await cluster.CallControllerAsync(PeerCallKind.StoreSchemaId, request.WrittenMemory, limit.Token);
        }
        catch (Exception e) when (e is MetadataUnavailableException or OperationCanceledException)
        {
            // If the registration is lost too, the operator has to restore its id.
        }
    }
}
