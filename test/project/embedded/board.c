// Firmware for qemu's BBC micro:bit, a Cortex-M0, without a C library. It calls the guide's service over the UART, and
// prints through semihosting how much stack it has used.
#define SENSORS_IMPLEMENTATION
#include "sensors.h"

#define UART(offset) (*(volatile uint32_t *)(0x40002000 + (offset)))
enum { START_RX = 0, START_TX = 8, RX_READY = 0x108, TX_READY = 0x11c, ENABLE = 0x500, RXD = 0x518, TXD = 0x51c };
enum { WRITE_TEXT = 4, EXIT = 0x18, SUCCESS = 0x20026, FAILURE = 0x20023 };
#define UNUSED_STACK 0xc5c5c5c5

extern uint32_t bss_start[], bss_end[], stack_top[];
static char buffer[256];
static cell_mcu_client client;

static void semihost(uint32_t operation, uintptr_t argument) {
    register uint32_t r0 __asm__("r0") = operation;
    register uintptr_t r1 __asm__("r1") = argument;
    __asm__ volatile("bkpt 0xab" : "+r"(r0) : "r"(r1) : "memory");
}

static void check(bool holds) {
    if (holds) return;
    semihost(WRITE_TEXT, (uintptr_t)client.message);
    semihost(EXIT, FAILURE);
}

static long uart_send(void *context, const uint8_t *data, size_t size) {
    (void)context;
    (void)size;
    UART(TXD) = *data;
    while (!UART(TX_READY)) continue;
    UART(TX_READY) = 0;
    return 1;
}

static long uart_receive(void *context, uint8_t *data, size_t size) {
    (void)context;
    (void)size;
    while (!UART(RX_READY)) continue;
    UART(RX_READY) = 0;
    *data = (uint8_t)UART(RXD);
    return 1;
}

static void run(void) {
    static const SensorsReading reading = {.board = "attic", .celsius = 21.5, .has_battery = true, .battery = 87};
    SensorsSettings settings;
    SensorsCommand command;
    cell_mcu_code code;
    client.send = uart_send;
    client.receive = uart_receive;
    client.buffer = buffer;
    client.buffer_size = sizeof buffer;
    client.host = "127.0.0.1";
    client.token = TOKEN;
    check(sensors_settings(&client, "cellar", &settings) == CELL_MCU_NOT_FOUND);
    check(sensors_report(&client, &reading) == CELL_MCU_OK);
    check(sensors_settings(&client, "attic", &settings) == CELL_MCU_OK && settings.every_seconds == 60);
    check(sensors_commands(&client, "attic") == CELL_MCU_OK);
    while ((code = sensors_commands_next(&client, &command)) == CELL_MCU_NO_ITEM) continue;
    check(code == CELL_MCU_OK && command.kind == SENSORS_COMMAND_HEAT);
    // Comparing doubles would add the compiler's routines for them to the flash.
    check(cell_mcu__load((const uint8_t *)&command.as.heat.celsius, 8) == UINT64_C(0x4033800000000000));
}

void start(void) {
    volatile uint32_t *word = bss_start, *stack;
    __asm__ volatile("mov %0, sp" : "=r"(stack));
    for (; word < stack; word++) *word = word < bss_end ? 0 : UNUSED_STACK;
    UART(ENABLE) = 4;
    UART(START_RX) = UART(START_TX) = 1;
    run();
    for (word = bss_end; *word == UNUSED_STACK;) word++;
    char *digit = buffer + 8;
    *digit = 0;
    for (uintptr_t used = (uintptr_t)stack_top - (uintptr_t)word; used > 0; used /= 10) *--digit = '0' + used % 10;
    semihost(WRITE_TEXT, (uintptr_t)digit);
    semihost(EXIT, SUCCESS);
}
