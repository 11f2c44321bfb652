namespace RaftLog.Storage.Log;

/// <summary>A draft segment and the segments that it replaces.</summary>
internal interface ISegmentReplacement
{
    /// <summary>The replaced segments, oldest first.</summary>
    IReadOnlyList<Segment> Sources { get; }

    /// <summary>The segment that followed the replaced segments when the draft was started.</summary>
    Segment Next { get; }

    SegmentDraft Draft { get; }
}
