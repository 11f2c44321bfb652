namespace RaftLog.Chaos.Transactions;

/// <summary>How far something was stable at a moment between a question and its answer.</summary>
/// <param name="Subject">A partition, or a group's position in one.</param>
/// <param name="AskedAt">Since the start of the run.</param>
/// <param name="ToldAt">Likewise.</param>
/// <param name="Stable">The last stable offset, or the committed position.</param>
/// <param name="End">
/// The high watermark; or the committed position, and one more while a transaction holds another.
/// </param>
internal readonly record struct StableSample(string Subject, TimeSpan AskedAt, TimeSpan ToldAt, long Stable, long End)
{
    internal bool IsHeld => Stable < End;
}
