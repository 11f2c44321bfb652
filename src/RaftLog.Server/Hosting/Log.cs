using System.Net;
using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.Hosting;

/// <summary>Log messages of the broker host. Event ids 4000-4099.</summary>
internal static partial class Log
{
    /// <summary>The event id for fencing or unfencing a broker.</summary>
    internal const int FenceChangedId = 4014;

    [LoggerMessage(4000, LogLevel.Error, "Failed to apply a metadata change (open, update or delete) to the replica of {Topic}-{Partition}. Other partitions are unaffected; the broker will retry at its next start")]
    internal static partial void PartitionNotApplied(ILogger logger, string topic, int partition, Exception exception);

    [LoggerMessage(4001, LogLevel.Information, "Formed cluster {ClusterId}; its metadata voters are brokers {Nodes}")]
    internal static partial void Formed(ILogger logger, string clusterId, string nodes);

    [LoggerMessage(4002, LogLevel.Information, "Opened {Partitions} partitions in {Milliseconds} ms")]
    internal static partial void Recovered(ILogger logger, int partitions, long milliseconds);

    [LoggerMessage(4003, LogLevel.Information, "Stopped; every log is flushed")]
    internal static partial void Stopped(ILogger logger);

    [LoggerMessage(4004, LogLevel.Warning, "Shutdown exceeded the drain timeout of {Drain}; unfinished work will be recovered at the next start")]
    internal static partial void DrainTooLong(ILogger logger, TimeSpan drain);

    [LoggerMessage(4005, LogLevel.Warning, "Listener {Name} on {EndPoint} accepts remote connections without authentication")]
    internal static partial void ListenerIsOpen(ILogger logger, string name, string endPoint);

    [LoggerMessage(4006, LogLevel.Error, "Background work ({Work}) failed unexpectedly; the broker keeps running. This is a bug in RaftLog: please report it")]
    internal static partial void EscapedException(ILogger logger, string work, Exception exception);

    [LoggerMessage(4010, LogLevel.Information, "Waiting for cluster bootstrap: {Missing}{Failures}")]
    internal static partial void WaitingForSeeds(ILogger logger, string missing, string failures);

    [LoggerMessage(4011, LogLevel.Information, "Persisted the bootstrap state of cluster {ClusterId} with brokers {Nodes}; complete: {IsComplete}")]
    internal static partial void FormationKept(ILogger logger, string clusterId, string nodes, bool isComplete);

    [LoggerMessage(4012, LogLevel.Debug, "Controller {NodeId} did not respond to {Kind}: {Reason}")]
    internal static partial void ControllerNotReached(ILogger logger, int nodeId, PeerCallKind kind, string reason);

    [LoggerMessage(4013, LogLevel.Information, "Broker {NodeId} registered with directory id {NodeUuid}")]
    internal static partial void BrokerRegistered(ILogger logger, int nodeId, string nodeUuid);

    [LoggerMessage(FenceChangedId, LogLevel.Information, "Broker {NodeId} is {What}")]
    internal static partial void FenceChanged(ILogger logger, int nodeId, string what);

    [LoggerMessage(4015, LogLevel.Information, "Changing the metadata quorum: {What}")]
    internal static partial void MembersChange(ILogger logger, string what);

    [LoggerMessage(4016, LogLevel.Warning, "Broker registration rejected by the controller; retrying: {Error} {Message}")]
    internal static partial void RegistrationRefused(ILogger logger, ErrorCode error, string message);

    [LoggerMessage(4017, LogLevel.Warning, "No controller is reachable ({Error}); retrying. Start a majority of the metadata voters. If voters are lost permanently, use 'raftlog broker metadata recover': see docs/operating/lost-majority.md")]
    internal static partial void NoController(ILogger logger, ErrorCode error);

    [LoggerMessage(4018, LogLevel.Warning, "The controller rejected the leader and ISR report for partition {Group} (topic id and index): {Reason}. Clients may see stale replica metadata until the next report")]
    internal static partial void ReportRefused(ILogger logger, RaftGroupId group, string reason);

    [LoggerMessage(4019, LogLevel.Information, "{Topic}-{Partition} was reassigned to other brokers; moving the local replica to the trash")]
    internal static partial void ReplicaMovedAway(ILogger logger, string topic, int partition);

    [LoggerMessage(4020, LogLevel.Warning, "Controlled shutdown could not notify the controller, which fences this broker after the session timeout: {Reason}")]
    internal static partial void LeftUnsaid(ILogger logger, string reason);

    [LoggerMessage(4021, LogLevel.Information, "Listening for other brokers on {EndPoint}; advertising {Advertised}")]
    internal static partial void PeerListening(ILogger logger, string endPoint, string advertised);

    [LoggerMessage(4022, LogLevel.Warning, "Shutting down while still leading {Groups} partitions that have no caught-up follower. They are offline until the other replicas elect a leader")]
    internal static partial void StillLed(ILogger logger, int groups);

    [LoggerMessage(4023, LogLevel.Error, "Rejected the certificate of {Who}: {Problem}")]
    internal static partial void PeerCertificateRefused(ILogger logger, string who, string problem);

    [LoggerMessage(4024, LogLevel.Information, "Reloaded the TLS certificate for {Others}: new connections use {Subject}, valid until {Until}")]
    internal static partial void CertificateRenewed(ILogger logger, string others, string subject, DateTime until);

    [LoggerMessage(4025, LogLevel.Error, "Failed to reload the TLS certificates for {Others}; the previous certificates remain in use. {Problem}")]
    internal static partial void CertificateNotRenewed(ILogger logger, string others, string problem);

    [LoggerMessage(4026, LogLevel.Warning, "Keeping the replica of {Topic}-{Partition}: the metadata shows it as reassigned, but a newer Raft configuration in the partition's log includes this broker")]
    internal static partial void ReplicaKept(ILogger logger, string topic, int partition);

    [LoggerMessage(4027, LogLevel.Information, "Upgraded to format level {Level}, which every broker supports. Releases that do not support it are now rejected")]
    internal static partial void FormatLevelRaised(ILogger logger, int level);

    [LoggerMessage(4028, LogLevel.Error, "The controller rejected a request after an unexpected exception. This is a bug in RaftLog: please report it")]
    internal static partial void Undecidable(ILogger logger, Exception exception);

    [LoggerMessage(4040, LogLevel.Warning, "{Location} was copied, moved or rolled back: {Reason}. Acknowledged writes may be missing, so this broker's {Replicas} replicas are suspect: their votes do not count toward a majority until a leader has resynchronized them. That is automatic. A partition without a majority of other replicas has no leader until all its replicas are online")]
    internal static partial void DirectoryWentBack(ILogger logger, string location, string reason, int replicas);

    [LoggerMessage(4041, LogLevel.Information, "The file system of {Location} does not report file creation times: if this directory is replaced by a copy, only other brokers can detect it")]
    internal static partial void CopiesLookAlike(ILogger logger, string location);

    [LoggerMessage(4029, LogLevel.Warning, "Port {Port} on {Address} is in use by another process, so {Section} listens on {Own} only. Clients that connect to localhost may reach that process: stop it, or choose another port")]
    internal static partial void ListensOnOneAddress(ILogger logger, int port, IPAddress address, string section, IPAddress own);

    [LoggerMessage(4030, LogLevel.Error, "The files of {Topic}-{Partition} cannot be opened, so this broker does not serve it. Fix the error below; no restart is needed. The broker will retry in {Seconds} s")]
    internal static partial void PartitionNotOpened(ILogger logger, string topic, int partition, double seconds, Exception exception);

    [LoggerMessage(4031, LogLevel.Information, "{Topic}-{Partition} was opened on retry and is online")]
    internal static partial void PartitionOpenedAtLast(ILogger logger, string topic, int partition);

    [LoggerMessage(4032, LogLevel.Warning, "Clock skew: the clocks of brokers {Ahead} and {Behind} differ by {Seconds} s. Record timestamps and retention depend on them: synchronize the clocks with NTP")]
    internal static partial void ClocksDiffer(ILogger logger, int ahead, int behind, long seconds);

    [LoggerMessage(4060, LogLevel.Warning, "The certificate {Subject} of {Section} expires in {Days} days. Renew it: {Others} will reject it once it expires")]
    internal static partial void CertificateExpires(ILogger logger, string subject, string section, int days, string others);

    [LoggerMessage(4061, LogLevel.Error, "The certificate {Subject} of {Section} has expired. Renew it: {Others} reject it on new connections until then, and no restart is needed")]
    internal static partial void CertificateExpired(ILogger logger, string subject, string section, string others);

    [LoggerMessage(4064, LogLevel.Warning, "Rejected a connection from {Address} to the admin endpoint. {Problem}")]
    internal static partial void AdminHandshakeFailed(ILogger logger, EndPoint? address, Connections.ProtocolViolation problem);

    [LoggerMessage(4063, LogLevel.Error, "The certificate {Subject} of {Section} is not valid before {Start:u}, but this machine's time is {Now:u}. Correct the clock or renew the certificate: {Others} reject it on new connections until then")]
    internal static partial void CertificateTooEarly(ILogger logger, string subject, string section, DateTime start, DateTime now, string others);

    [LoggerMessage(4062, LogLevel.Warning, "Listener {Listener} advertises {Host}, which its certificate does not match: hostname verification will fail in most clients. Set listeners.{Index}.advertised to a name in the certificate, or issue one for {Host}")]
    internal static partial void CertificateForOthers(ILogger logger, string listener, string host, int index);

    [LoggerMessage(4036, LogLevel.Information, "Promoting brokers {Seeds} to metadata voters: they are in cluster.seeds and caught up. The replication factor of internal topics is raised where possible")]
    internal static partial void SeedsSeated(ILogger logger, string seeds);

    [LoggerMessage(4037, LogLevel.Warning, "meta.properties cannot be written to the data directory, so kafka-metadata-quorum add-controller does not work for this broker: {Reason}")]
    internal static partial void NoMetaProperties(ILogger logger, string reason);
}
