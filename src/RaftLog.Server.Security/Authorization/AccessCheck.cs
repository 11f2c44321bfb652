using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>A permission: an operation on a kind of resource.</summary>
/// <param name="Operation">The operation.</param>
/// <param name="Resource">The resource type.</param>
internal readonly record struct AccessCheck(AclOperation Operation, AclResource Resource);
