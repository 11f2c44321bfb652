using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Server.CoordinatorRuntime;

namespace RaftLog.Server.Tests.CoordinatorRuntime;

public sealed class MissingMarkersTests
{
    [Fact]
    public void Only_a_producer_whose_last_batch_is_stable_and_has_no_marker_gets_one()
    {
        var missing = new MissingMarkers(lastStableOffset: new Offset(4));
        (long Producer, bool IsMarker)[] log = [(1, false), (2, false), (3, false), (1, true), (3, false), (4, false)];

        foreach (var (offset, (producer, isMarker)) in log.Index())
        {
            var options = new RecordBatchOptions
            {
                BaseOffset = new Offset(offset),
                ProducerId = producer,
                IsTransactional = true,
                IsControl = isMarker,
            };
            missing.Track(
                new RecordBatchHeader(new RecordBatchBuilder(options).Append(0, new byte[1], new byte[1]).ToArray())
            );
        }

        var abort = Assert.Single(missing.Aborts);
        Assert.Equal((2, ControlRecordType.Abort), (abort.ProducerId, abort.Type));
    }
}
