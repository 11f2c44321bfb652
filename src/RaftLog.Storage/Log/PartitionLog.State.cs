namespace RaftLog.Storage.Log;

/// <content>
/// State saved between segment rolls, so that startup and truncation need not replay most of the active segment.
/// </content>
public sealed partial class PartitionLog
{
    private readonly StateFiles _stateFiles;

    /// <summary>
    /// The state machine's bytes as of <see cref="LastIndex"/>, ready for <see cref="SaveState"/> (pump).
    /// </summary>
    /// <param name="state">The serialised state. It is not copied, so it must not change.</param>
    public LogSnapshot DescribeState(ReadOnlyMemory<byte> state)
    {
        lock (_state.Gate)
            return new LogSnapshot
            {
                LastIndex = LastIndex,
                LastTerm = LastTerm,
                EndOffset = EndOffset,
                Epochs = _state.Epochs,
                State = state,
            };
    }

    /// <summary>Saves a state for <see cref="ReadSavedState"/>, best effort. Thread-safe; blocks.</summary>
    public void SaveState(LogSnapshot snapshot) => _stateFiles.Write(snapshot);

    /// <summary>
    /// Reads the newest saved state that matches an entry in the log; null if none. Blocks; must not run during
    /// appends.
    /// </summary>
    public LogSnapshot? ReadSavedState() =>
        _stateFiles.ReadNewest(snapshot =>
            snapshot.LastIndex >= FirstIndex
            && snapshot.LastIndex <= LastIndex
            && TermAt(snapshot.LastIndex) == snapshot.LastTerm
        );
}
