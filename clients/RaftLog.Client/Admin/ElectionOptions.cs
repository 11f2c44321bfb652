namespace RaftLog.Client.Admin;

/// <summary>The fields of an ElectLeaders request, apart from its partitions.</summary>
internal readonly record struct ElectionOptions(bool IsUnclean, bool IsForced = false, bool IsInternalOnly = false);
