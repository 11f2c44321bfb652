namespace RaftLog.Cli;

/// <summary>The kind of resource that an argument names, for shell completion.</summary>
internal enum NameKind
{
    Topic,
    Group,
    Profile,
}
