using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Loader;

namespace RaftLog.Chaos.Queues;

/// <summary>
/// The librdkafka counterpart of <see cref="QueueWorker"/>. Confluent.Kafka ships the library, but does not wrap its
/// share consumer.
/// </summary>
internal static unsafe partial class LibrdkafkaQueueWorker
{
    internal const string Mode = "librdkafka-queue-worker";

    private const string Library = "librdkafka";
    private const int ErrorBytes = 512;

    internal static int Run(string servers, string queue)
    {
        // The default build needs libsasl2.so.3, which Debian lacks. Confluent.Kafka has the same fallback.
        AssemblyLoadContext.Default.ResolvingUnmanagedDll += static (assembly, name) =>
            name == Library ? NativeLibrary.Load($"centos8-{Library}", assembly, searchPath: null) : 0;
        var error = stackalloc byte[ErrorBytes];
        var config = NewConfig();
        var consumer =
            SetConfig(config, "bootstrap.servers", servers, error, ErrorBytes) == 0
            && SetConfig(config, "group.id", queue, error, ErrorBytes) == 0
                ? NewConsumer(config, error, ErrorBytes)
                : 0;
        if (consumer == 0)
            throw new InvalidOperationException(Marshal.PtrToStringUTF8((nint)error));
        var topics = NewTopicList(1);
        AddTopic(topics, queue, partition: -1);
        if (Subscribe(consumer, topics) is not 0 and var code)
            throw new InvalidOperationException($"Subscribing failed with error {code}.");

        // Each poll accepts the records of the previous poll. The library retries after errors.
        for (var input = Task.Run(Console.Read); !input.IsCompleted; )
        {
            DestroyError(Poll(consumer, timeoutMs: 200, out var messages));
            if (messages == 0)
                continue;
            for (nuint i = 0; i < CountOf(messages); i++)
                Process(MessageAt(messages, i));
            DestroyMessages(messages);
        }

        DestroyError(Commit(consumer, timeoutMs: 10_000, out _));
        return Close(consumer) == 0 ? 0 : 1;
    }

    private static void Process(Message* message)
    {
        if (message->Error != 0)
            return;
        var number = BinaryPrimitives.ReadInt32BigEndian(new ReadOnlySpan<byte>(message->Value, (int)message->Length));
        QueueWorker.CrashOn(number);
        Polling.Rest(TimeSpan.FromMilliseconds(1));
        Console.WriteLine(number);
    }

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_new")]
    private static partial nint NewConfig();

    [LibraryImport(Library, EntryPoint = "rd_kafka_conf_set", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetConfig(nint config, string name, string value, byte* error, nuint errorBytes);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_new")]
    private static partial nint NewConsumer(nint config, byte* error, nuint errorBytes);

    [LibraryImport(Library, EntryPoint = "rd_kafka_topic_partition_list_new")]
    private static partial nint NewTopicList(int capacity);

    [LibraryImport(
        Library,
        EntryPoint = "rd_kafka_topic_partition_list_add",
        StringMarshalling = StringMarshalling.Utf8
    )]
    private static partial void AddTopic(nint list, string topic, int partition);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_subscribe")]
    private static partial int Subscribe(nint consumer, nint topics);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_poll")]
    private static partial nint Poll(nint consumer, int timeoutMs, out nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_count")]
    private static partial nuint CountOf(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_get")]
    private static partial Message* MessageAt(nint messages, nuint index);

    [LibraryImport(Library, EntryPoint = "rd_kafka_messages_destroy")]
    private static partial void DestroyMessages(nint messages);

    [LibraryImport(Library, EntryPoint = "rd_kafka_error_destroy")]
    private static partial void DestroyError(nint error);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_commit_sync")]
    private static partial nint Commit(nint consumer, int timeoutMs, out nint results);

    [LibraryImport(Library, EntryPoint = "rd_kafka_share_consumer_close")]
    private static partial nint Close(nint consumer);

    /// <summary>The first fields of <c>rd_kafka_message_t</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Message
    {
        internal int Error;
        internal nint Topic;
        internal int Partition;
        internal byte* Value;
        internal nuint Length;
    }
}
