using System.Text.Json.Serialization;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Models;

namespace RaftLog.Server.AdminApi;

/// <summary>Source-generated JSON serialization for the admin API and its inter-broker calls.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    AllowDuplicateProperties = false
)]
[JsonSerializable(typeof(ProblemAnswer))]
[JsonSerializable(typeof(Overview))]
[JsonSerializable(typeof(BrokerList))]
[JsonSerializable(typeof(DiskList))]
[JsonSerializable(typeof(ConfigList))]
[JsonSerializable(typeof(Page<TopicSummary>))]
[JsonSerializable(typeof(TopicDetail))]
[JsonSerializable(typeof(TopicCreation))]
[JsonSerializable(typeof(TopicReceipt))]
[JsonSerializable(typeof(ChangeReceipt))]
[JsonSerializable(typeof(ConfigUpdate))]
[JsonSerializable(typeof(PartitionIncrease))]
[JsonSerializable(typeof(RecordDeletion))]
[JsonSerializable(typeof(TrimEffect))]
[JsonSerializable(typeof(Page<ScramUser>))]
[JsonSerializable(typeof(NewUser))]
[JsonSerializable(typeof(NewPassword))]
[JsonSerializable(typeof(AclPage))]
[JsonSerializable(typeof(AclBatch))]
[JsonSerializable(typeof(Page<EntityQuotas>))]
[JsonSerializable(typeof(QuotaUpdate))]
[JsonSerializable(typeof(Page<TransactionSummary>))]
[JsonSerializable(typeof(TransactionAbort))]
[JsonSerializable(typeof(Page<OngoingReassignment>))]
[JsonSerializable(typeof(NewReassignment))]
[JsonSerializable(typeof(RecordPage))]
[JsonSerializable(typeof(NewRecord))]
[JsonSerializable(typeof(RecordReceipt))]
[JsonSerializable(typeof(Page<SubjectDetail>))]
[JsonSerializable(typeof(SchemaText))]
[JsonSerializable(typeof(CorruptRangeList))]
[JsonSerializable(typeof(CorruptRangeDiscard))]
[JsonSerializable(typeof(DiscardReceipt))]
[JsonSerializable(typeof(Page<GroupSummary>))]
[JsonSerializable(typeof(GroupDetail))]
[JsonSerializable(typeof(OffsetMove))]
[JsonSerializable(typeof(MoveEffect))]
[JsonSerializable(typeof(BackupList))]
[JsonSerializable(typeof(BackupRequest))]
[JsonSerializable(typeof(BackupReceipt))]
[JsonSerializable(typeof(VerifyRequest))]
[JsonSerializable(typeof(VerifyReceipt))]
[JsonSerializable(typeof(RestoreRequest))]
[JsonSerializable(typeof(RestoreReceipt))]
[JsonSerializable(typeof(BackupStep))]
[JsonSerializable(typeof(BackupStepResult))]
[JsonSerializable(typeof(RaftOverview))]
[JsonSerializable(typeof(Page<ClusterEvent>))]
[JsonSerializable(typeof(Explanation<ReplicaLook>))]
[JsonSerializable(typeof(Explanation<PositionTrend>))]
[JsonSerializable(typeof(Explanation<ProduceTime>))]
[JsonSerializable(typeof(BrokerReportRequest))]
[JsonSerializable(typeof(BrokerReport))]
[JsonSerializable(typeof(CorruptionRequest))]
[JsonSerializable(typeof(CorruptionResponse))]
internal sealed partial class ApiJson : JsonSerializerContext;
