using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>Source-generated JSON serialization for the inter-broker calls.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    AllowDuplicateProperties = false
)]
[JsonSerializable(typeof(BackupStep))]
[JsonSerializable(typeof(BackupStepResult))]
[JsonSerializable(typeof(BrokerReportRequest))]
[JsonSerializable(typeof(BrokerReport))]
[JsonSerializable(typeof(CorruptionRequest))]
[JsonSerializable(typeof(CorruptionResponse))]
internal sealed partial class PeerJson : JsonSerializerContext;
