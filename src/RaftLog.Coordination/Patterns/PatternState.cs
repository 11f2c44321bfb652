namespace RaftLog.Coordination.Patterns;

/// <summary>One state of a pattern's NFA. Its successor is the next state in the list, except for a jump.</summary>
/// <param name="Kind">The state's action.</param>
/// <param name="Distance">
/// The target of a jump or a fork, relative to this state, so that a sequence of states can be copied.
/// </param>
/// <param name="Characters">The characters that the state consumes.</param>
internal readonly record struct PatternState(PatternStateKind Kind, int Distance = 0, CharacterSet? Characters = null);
