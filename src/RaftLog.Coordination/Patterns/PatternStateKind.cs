namespace RaftLog.Coordination.Patterns;

/// <summary>
/// The action of a <see cref="PatternState"/>. The kinds starting at <see cref="TextStart"/> are zero-width assertions.
/// </summary>
internal enum PatternStateKind
{
    Character,
    Jump,
    Fork,
    Accept,
    TextStart,
    TextEnd,
    LineStart,
    LineEnd,
    WordBoundary,
    NoWordBoundary,
}
