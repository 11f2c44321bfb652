using System.Buffers;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Replicas;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// One controller request. It is decided on the metadata group's pump and completes when its records are committed.
/// </summary>
internal sealed class MetadataDecision<TResult>(
    MetadataMachine machine,
    PayloadPool payloads,
    Func<MetadataMachine, Decision<TResult>> decide,
    ILogger logger
) : ReplicatedCommand
{
    private readonly TaskCompletionSource<TResult> _completion = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private TResult _result = default!; // Decide sets _result before it is read.
    private bool _hasFailed;

    /// <summary>
    /// The result. Faults with <see cref="MetadataUnavailableException"/> if this broker cannot decide.
    /// </summary>
    internal Task<TResult> Task => _completion.Task;

    protected override Payload? Decide(long nowMs)
    {
        try
        {
            var decision = decide(machine);
            _result = decision.Result;
            if (decision.Records.IsEmpty)
                return null;
            if (FormatLevels.FindPremature(machine.Image, decision.Records) is { } premature)
                throw new InvalidOperationException(
                    machine.Image.NeedsFormatLevel(FormatLevels.Of(premature), $"The record {premature.Type}")
                );
            var bytes = new ArrayBufferWriter<byte>();
            MetadataRecordCodec.Write(bytes, decision.Records);
            return payloads.Copy(bytes.WrittenSpan);
        }
        // Catching is safe, because making a decision changes no state. An uncaught exception would crash this
        // controller, and then each new controller that receives the retried request.
#pragma warning disable CA1031
        catch (Exception e)
#pragma warning restore CA1031
        {
            ControllerLog.Undecidable(logger, e);
            _hasFailed = true;
            return null;
        }
    }

    protected override void Completed(CommandOutcome outcome)
    {
        if (outcome == CommandOutcome.Committed && !_hasFailed)
        {
            _completion.TrySetResult(_result);
            return;
        }

        var error = outcome switch
        {
            CommandOutcome.Committed => ErrorCode.UnknownServerError,
            CommandOutcome.NotLeader => ErrorCode.NotController,
            CommandOutcome.StorageError => ErrorCode.KafkaStorageError,
            CommandOutcome.Closed => ErrorCode.NotController,
            _ => throw new InvariantBrokenException($"Unknown outcome {outcome}."),
        };
        _completion.TrySetException(new MetadataUnavailableException(error));
    }
}
