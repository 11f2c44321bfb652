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

    [LoggerMessage(4000, LogLevel.Error, "This broker could not open, change or delete its replica of {Topic}-{Partition} as the cluster's metadata ask. The other partitions go on; the next start tries it again")]
    internal static partial void PartitionNotApplied(ILogger logger, string topic, int partition, Exception exception);

    [LoggerMessage(4001, LogLevel.Information, "Formed cluster {ClusterId}; its metadata are kept by brokers {Nodes}")]
    internal static partial void Formed(ILogger logger, string clusterId, string nodes);

    [LoggerMessage(4002, LogLevel.Information, "Opened {Partitions} partitions in {Milliseconds} ms")]
    internal static partial void Recovered(ILogger logger, int partitions, long milliseconds);

    [LoggerMessage(4003, LogLevel.Information, "Stopped; every log is flushed")]
    internal static partial void Stopped(ILogger logger);

    [LoggerMessage(4004, LogLevel.Warning, "Stopping took longer than the drain of {Drain}; what was not finished will be recovered at the next start")]
    internal static partial void DrainTooLong(ILogger logger, TimeSpan drain);

    [LoggerMessage(4005, LogLevel.Warning, "Listener {Name} on {EndPoint} is open to other machines and asks nobody who they are")]
    internal static partial void ListenerIsOpen(ILogger logger, string name, string endPoint);

    [LoggerMessage(4006, LogLevel.Error, "Background work ({Work}) failed unexpectedly, and the broker goes on. This is a defect of RaftLog: please report it")]
    internal static partial void EscapedException(ILogger logger, string work, Exception exception);

    [LoggerMessage(4010, LogLevel.Information, "Waiting: {Missing}{Failures}")]
    internal static partial void WaitingForSeeds(ILogger logger, string missing, string failures);

    [LoggerMessage(4011, LogLevel.Information, "Keeping cluster {ClusterId} of brokers {Nodes} in the data directory; every seed has it: {IsComplete}")]
    internal static partial void FormationKept(ILogger logger, string clusterId, string nodes, bool isComplete);

    [LoggerMessage(4012, LogLevel.Debug, "Controller {NodeId} did not answer {Kind}: {Reason}")]
    internal static partial void ControllerNotReached(ILogger logger, int nodeId, PeerCallKind kind, string reason);

    [LoggerMessage(4013, LogLevel.Information, "Broker {NodeId} is a member of the cluster; the id of its data directory is {NodeUuid}")]
    internal static partial void BrokerRegistered(ILogger logger, int nodeId, string nodeUuid);

    [LoggerMessage(FenceChangedId, LogLevel.Information, "Broker {NodeId} is {What}")]
    internal static partial void FenceChanged(ILogger logger, int nodeId, string what);

    [LoggerMessage(4015, LogLevel.Information, "Among the brokers that keep the cluster's metadata, members change: {What}")]
    internal static partial void MembersChange(ILogger logger, string what);

    [LoggerMessage(4016, LogLevel.Warning, "The controller does not let this broker into the cluster: {Error} {Message}. This broker keeps trying")]
    internal static partial void RegistrationRefused(ILogger logger, ErrorCode error, string message);

    [LoggerMessage(4017, LogLevel.Warning, "No controller is reached ({Error}); retrying. Start a majority of the metadata voters. If voters are lost permanently, use 'raftlog broker metadata recover': see docs/operating/lost-majority.md")]
    internal static partial void NoController(ILogger logger, ErrorCode error);

    [LoggerMessage(4018, LogLevel.Warning, "The controller refused what this broker reports of partition {Group} (topic id and number): {Reason}. Clients may be told outdated replicas until the next report")]
    internal static partial void ReportRefused(ILogger logger, RaftGroupId group, string reason);

    [LoggerMessage(4019, LogLevel.Information, "{Topic}-{Partition} was moved away; this broker's replica goes to the trash")]
    internal static partial void ReplicaMovedAway(ILogger logger, string topic, int partition);

    [LoggerMessage(4020, LogLevel.Warning, "This broker stops without the controller knowing, which notices it some seconds later: {Reason}")]
    internal static partial void LeftUnsaid(ILogger logger, string reason);

    [LoggerMessage(4021, LogLevel.Information, "Listening for other brokers on {EndPoint}; they are told to connect to {Advertised}")]
    internal static partial void PeerListening(ILogger logger, string endPoint, string advertised);

    [LoggerMessage(4022, LogLevel.Warning, "This broker stops while it leads {Groups} partitions that no other broker keeps up with. They have no leader until the others elect one")]
    internal static partial void StillLed(ILogger logger, int groups);

    [LoggerMessage(4023, LogLevel.Error, "Refused the certificate of {Who}: {Problem}")]
    internal static partial void PeerCertificateRefused(ILogger logger, string who, string problem);

    [LoggerMessage(4024, LogLevel.Information, "Connections to {Others} use the certificate {Subject} from now on, which is good until {Until}")]
    internal static partial void CertificateRenewed(ILogger logger, string others, string subject, DateTime until);

    [LoggerMessage(4025, LogLevel.Error, "The certificates for {Others} have changed and cannot be used; those from before stay in force. {Problem}")]
    internal static partial void CertificateNotRenewed(ILogger logger, string others, string problem);

    [LoggerMessage(4026, LogLevel.Warning, "{Topic}-{Partition} was reported to have left this broker, but the partition's own log names this broker as a later member: its replica stays in use")]
    internal static partial void ReplicaKept(ILogger logger, string topic, int partition);

    [LoggerMessage(4027, LogLevel.Information, "Every broker can run format level {Level}: it is in force from now on, and releases that cannot are refused")]
    internal static partial void FormatLevelRaised(ILogger logger, int level);

    [LoggerMessage(4028, LogLevel.Error, "The controller cannot decide a request, which is refused. This is a defect of RaftLog: please report it")]
    internal static partial void Undecidable(ILogger logger, Exception exception);

    [LoggerMessage(4040, LogLevel.Warning, "{Location} was copied, moved or rolled back: {Reason}. What this broker acknowledged since may be missing, so the votes of its {Replicas} replicas make no majority until a leader has compared each and filled it up. That happens by itself. A partition without a majority of other replicas has no leader until all its replicas are there")]
    internal static partial void DirectoryWentBack(ILogger logger, string location, string reason, int replicas);

    [LoggerMessage(4041, LogLevel.Information, "The file system of {Location} does not say when a file was made: if this directory is ever replaced by a copy, only other brokers can notice")]
    internal static partial void CopiesLookAlike(ILogger logger, string location);

    [LoggerMessage(4029, LogLevel.Warning, "Another program has port {Port} on {Address}, so {Section} listens on {Own} only. Clients that connect to localhost may reach that program: stop it, or choose another port")]
    internal static partial void ListensOnOneAddress(ILogger logger, int port, IPAddress address, string section, IPAddress own);

    [LoggerMessage(4030, LogLevel.Error, "The files of {Topic}-{Partition} cannot be opened, so this broker does not serve it. Mend what the error below says; no restart is needed. The next attempt is in {Seconds} s")]
    internal static partial void PartitionNotOpened(ILogger logger, string topic, int partition, double seconds, Exception exception);

    [LoggerMessage(4031, LogLevel.Information, "{Topic}-{Partition} could be opened at last, and is in use")]
    internal static partial void PartitionOpenedAtLast(ILogger logger, string topic, int partition);

    [LoggerMessage(4032, LogLevel.Warning, "The clocks of brokers {Ahead} and {Behind} differ by {Seconds} s. Times of records and retention depend on them: have the machines keep the same time")]
    internal static partial void ClocksDiffer(ILogger logger, int ahead, int behind, long seconds);

    [LoggerMessage(4060, LogLevel.Warning, "The certificate {Subject} of {Section} expires in {Days} days. Renew it before: {Others} refuse this one from then on")]
    internal static partial void CertificateExpires(ILogger logger, string subject, string section, int days, string others);

    [LoggerMessage(4061, LogLevel.Error, "The certificate {Subject} of {Section} has expired. Renew it: {Others} refuse new connections with this one until then, and no restart is needed")]
    internal static partial void CertificateExpired(ILogger logger, string subject, string section, string others);

    [LoggerMessage(4064, LogLevel.Warning, "{Address} does not get into the admin endpoint. {Problem}")]
    internal static partial void AdminHandshakeFailed(ILogger logger, EndPoint? address, Connections.ProtocolViolation problem);

    [LoggerMessage(4063, LogLevel.Error, "The certificate {Subject} of {Section} is not valid before {Start:u}, and this machine's clock says {Now:u}. Correct the clock or renew the certificate: {Others} refuse new connections with this one until then")]
    internal static partial void CertificateTooEarly(ILogger logger, string subject, string section, DateTime start, DateTime now, string others);

    [LoggerMessage(4062, LogLevel.Warning, "Listener {Listener} tells clients to connect to {Host}, which its certificate does not name: most of them will refuse it. Set listeners.{Index}.advertised to a name in the certificate, or issue one for {Host}")]
    internal static partial void CertificateForOthers(ILogger logger, string listener, string host, int index);

    [LoggerMessage(4036, LogLevel.Information, "Brokers {Seeds} are among cluster.seeds and up to date: they are to vote on the cluster's metadata, and internal topics get more replicas as far as that allows")]
    internal static partial void SeedsSeated(ILogger logger, string seeds);

    [LoggerMessage(4037, LogLevel.Warning, "meta.properties cannot be written to the data directory, so kafka-metadata-quorum add-controller does not work for this broker: {Reason}")]
    internal static partial void NoMetaProperties(ILogger logger, string reason);
}
