using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.AdminApi.Requests;

namespace RaftLog.Server.AdminApi.Resources;

/// <summary>Detects that a lookup by time has passed over records without a timestamp.</summary>
internal static class UntimedRecords
{
    /// <inheritdoc cref="TrimByTime.FindProblemAsync" path="/returns"/>
    internal static Task<string?> FindAsync(ApiRequest request, TopicImage topic, List<TrimmedPartition> cuts) =>
        TrimByTime.FindProblemAsync(
            cuts,
            ranges => ReadLastTimestampsAsync(request, topic, ranges),
            async timeMs =>
                await Leaders.RequireOffsetsAsync(request, topic, cuts.ConvertAll(static cut => cut.Partition), timeMs)
        );

    private static async Task<Dictionary<int, long>?> ReadLastTimestampsAsync(
        ApiRequest request,
        TopicImage topic,
        Dictionary<int, LogRange> ranges
    )
    {
        Dictionary<int, long> last = [];
        try
        {
            foreach (var (partition, range) in ranges)
            {
                await foreach (
                    var record in RecordCursor.ReadAllAsync(request, topic, partition, range, isReadCommitted: false)
                )
                    last[partition] = record.Timestamp.Value;
            }
        }
        catch (ApiException)
        {
            return null;
        }

        return last;
    }
}
