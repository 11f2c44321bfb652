namespace RaftLog.Cli;

/// <summary>When a change needs the user's confirmation, in increasing strictness.</summary>
internal enum Confirmation
{
    Never,

    /// <summary>
    /// For a destructive change that earlier releases applied without asking, so that their scripts keep working.
    /// Without a terminal, the command warns and continues.
    /// </summary>
    AtTerminal,

    Always,
}
