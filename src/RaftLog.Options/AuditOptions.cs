namespace RaftLog.Server.Configuration;

/// <summary>
/// The <c>security.audit</c> section. Authentications, denials and cluster changes are always written to the broker
/// log.
/// </summary>
public sealed class AuditOptions
{
    /// <summary>A topic that also receives the audit events as JSON; null for none.</summary>
    public string? Topic { get; set; }
}
