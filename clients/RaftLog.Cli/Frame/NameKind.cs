namespace RaftLog.Cli;

/// <summary>What a word of a command line names.</summary>
internal enum NameKind
{
    Topic,
    Group,
    Profile,
}
