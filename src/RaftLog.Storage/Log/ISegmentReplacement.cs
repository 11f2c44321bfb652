namespace RaftLog.Storage.Log;

/// <summary>A draft together with the segments that it replaces.</summary>
internal interface ISegmentReplacement
{
    /// <summary>The replaced segments, oldest first.</summary>
    IReadOnlyList<Segment> Sources { get; }

    /// <summary>The segment that followed them when the draft was begun.</summary>
    Segment Next { get; }

    SegmentDraft Draft { get; }
}
